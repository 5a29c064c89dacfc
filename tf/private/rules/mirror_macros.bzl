"""Macros that lock, install and share the provider mirror."""

load("@tf_toolchains//:config.bzl", "CONFIG")
load("//tf/private:advice.bzl", "lock_target")
load("//tf/private:deprecated.bzl", "warn_deprecated")
load(":install.bzl", "providers_install")
load(":lock.bzl", "providers_lock", "requirements_test")
load(":rules_tf.bzl", "rules_tf_runtime")

visibility(["//tf/..."])

def tf_providers_lock(
        name,
        lock_files = False,
        mirror_json = None,
        requirements = [],
        tags = [],
        **kwargs):
    """Verifies and updates the providers, tools and modules in MODULE.bazel.lock.

    The target verifies the required versions, and reports or records any change. Arguments after `--` go to `tfmirror lock`.
    docs/reference/commands.md lists them, and docs/integrations/ci.md shows the check for CI.

    With an edition and one `mirror_json` in `tf.download`, a target in the top package needs only its name. Without `mirror_json`
    and `requirements`, it writes that file, and reads `...`.

    The target depends on no provider package, so it runs even if one fails verification. It is tagged `manual`.

    Args:
        name: name of the target. Messages assume `//:providers_lock`, unless `tf.download` has `lock_target`.
        lock_files: whether to write a `.terraform.lock.hcl` in each root module of `requirements`. It holds that module's
            providers for all platforms, so `terraform init -lockfile=readonly` passes. Versions stay until you upgrade.
        mirror_json: package-relative path of a file to generate for `mirror_json` of `tf.download`. It lists the providers and
            remote modules of `requirements`, and what requires each. Hand-written string entries are preserved.
        requirements: package-relative paths of root modules, or `.`. Their test files and all modules that they call, local or
            remote, are read too. A single `.tf` or `.tf.json` file limits `mirror_json` to that file; `.terraform.lock.hcl`
            still covers its whole directory. The patterns `...` and `live/...` stand for all modules and Terragrunt units there
            that [locking reads](locking.md#directories). They gather nothing unless `tf.download` has `mirror_json`, and `lock_files`
            creates no file for a unit, or for a module that is only called by others.
        tags: additional tags.
        **kwargs: common attributes, such as `visibility`.
    """
    warn_deprecated(name, kwargs)
    is_bare = not mirror_json and not requirements
    if is_bare and CONFIG.default_mirror_json and not native.package_name():
        mirror_json = CONFIG.default_mirror_json
        requirements = ["..."]
    providers_lock(
        name = name,
        lock_files = lock_files,
        mirror_json = mirror_json,
        requirements = requirements,
        tags = tags + ["manual"],
        **kwargs
    )

def tf_providers_install(name, tags = [], **kwargs):
    """Installs the mirrored providers into the Terraform or OpenTofu plugin cache.

        export TF_PLUGIN_CACHE_DIR=~/.terraform.d/plugin-cache
        bazel run //:providers_install

    `terraform init` and `tofu init` outside Bazel then use the cache, provided that the root module's `.terraform.lock.hcl` has
    `h1:` hashes; `lock_files` of `tf_providers_lock` writes them. The packages are copies of those that Bazel verified.
    Concurrent runs may share a cache.

    Arguments after `--`, such as `--plugin-cache-dir`, go to `tfmirror install`. The target is tagged `manual`, because it
    downloads every provider.

    Args:
        name: name of the target, such as `providers_install`.
        tags: additional tags.
        **kwargs: common attributes, such as `visibility`.
    """
    providers_install(name = name, tags = tags + ["manual"], tool = CONFIG.tool, **kwargs)

def tf_requirements_test(
        name,
        srcs,
        requirements,
        mirror_json = "providers.json",
        repair = None,
        tags = [],
        **kwargs):
    """Tests that a `mirror_json` file is up to date with the Terraform configurations.

        tf_requirements_test(
            name = "providers_test",
            srcs = ["//live/prod", "//live/staging", "//modules/net"],
            requirements = ["live/prod", "live/staging"],
        )

    The test is hermetic: it reads only `srcs` and the recorded facts about remote modules. A called module that is missing
    from `srcs` is an error.

    Args:
        name: name of the target.
        srcs: the `tf_module` targets of `requirements` and of all modules that they call. Their `visibility` must
            include this package, as in `visibility = ["//:__pkg__"]`. If you list files instead, include each
            `.terraform.lock.hcl`.
        requirements: as for `tf_providers_lock`, without patterns.
        mirror_json: the file to check, which must be in this package.
        repair: the command that the failure message suggests. The default runs the lock target.
        tags: additional tags.
        **kwargs: common test attributes, such as `size`.
    """
    warn_deprecated(name, kwargs)
    requirements_test(
        name = name,
        srcs = srcs,
        mirror_json = mirror_json,
        repair = repair or "bazel run " + lock_target(CONFIG.names),
        requirements = requirements,
        tags = tags,
        **kwargs
    )

def rules_tf_toolchain(name):
    """Declares a rules_tf toolchain that uses this mirror and its Terraform binary.

    List the target in `register_toolchains`, before those of rules_tf. docs/targets/from-rules-tf.md has an example.

    Args:
        name: name of the toolchain.
    """
    rules_tf_runtime(
        name = name + ".runtime",
        mirror = Label("@tf_toolchains//:mirror_tree"),
        tool = Label("@tf_toolchains//:" + CONFIG.tool),
    )

    # A text, and no Label: @rules_tf is the caller's, and this module does not depend on it.
    native.toolchain(name = name, toolchain = name + ".runtime", toolchain_type = "@rules_tf//:tf_toolchain_type")
