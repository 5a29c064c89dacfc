"""Macros that lock, install and share the provider mirror."""

load("@tf_toolchains//:config.bzl", "CONFIG")
load("//tf/private:advice.bzl", "lock_target")
load(":files.bzl", "versions_files")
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
    """Declares the target that [locks and verifies](commands.md#tfmirror-lock) your providers, remote modules and tools.

    In the top-level package, it usually needs only a name. It then reads all directories (`...`), and writes `providers.json`, or the
    `mirror_json` that `tf.download` names.

    You have to set both `mirror_json` and `requirements` in any other package, if you combine `requirements` with `lock_files`, or if
    `tf.download` names several files. The target fails if `tf.download` does not read its `mirror_json`.

    The target is tagged `manual`. It depends on no provider package, so you can run it even if a package fails verification.

    Args:
        name: name of the target. If its label is not `//:providers_lock`, also set `lock_target` in `tf.download`.
        lock_files: whether to write a `.terraform.lock.hcl` in each root module of `requirements`. The file covers all platforms, so
            `terraform init -lockfile=readonly` passes. Its versions stay until you upgrade. With a pattern, no file is created for a
            Terragrunt unit, or for a module that is only called by others.
        mirror_json: the file to generate for `mirror_json` of `tf.download`, relative to this package. It lists the packages of all
            directories' locked versions. Strings that you add by hand are preserved.
        requirements: the root modules to read, as paths relative to this package, or `.`. Their test files and all local or remote modules
            that they call are read too. A [pattern](locking.md#directories) such as `...` or `live/...` selects the modules and
            Terragrunt units below it. If you name a single `.tf` or `.tf.json` file, `mirror_json` covers only that file, but
            `.terraform.lock.hcl` covers its whole directory.
        tags: additional tags.
        **kwargs: common attributes, such as `visibility`.
    """

    # With both lock_files and requirements, a target is of use without mirror_json, which another target may write.
    # Beside a hand-written list, the helper uses these defaults only if some directory has a versions file.
    only_writes_lock_files = lock_files and requirements
    if CONFIG.default_mirror_json and not (mirror_json or only_writes_lock_files or native.package_name()):
        mirror_json = CONFIG.default_mirror_json
        requirements = requirements or ["..."]
    providers_lock(
        name = name,
        lock_files = lock_files,
        mirror_json = mirror_json,
        requirements = requirements,
        tags = tags + ["manual"],
        **kwargs
    )

def tf_providers_install(name, tags = [], **kwargs):
    """Declares a target that copies the verified providers into the plugin cache of Terraform or OpenTofu:

        export TF_PLUGIN_CACHE_DIR=~/.terraform.d/plugin-cache
        bazel run //:providers_install

    A plain `init` then uses the cache if the root module's `.terraform.lock.hcl` has `h1:` hashes, which `lock_files` of
    `tf_providers_lock` writes. Concurrent runs of the target can share a cache.

    Arguments after `--`, such as `--plugin-cache-dir`, are passed to `tfmirror install`. The target is tagged `manual`, because it
    downloads every provider.

    Args:
        name: name of the target.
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
    """Tests that a `mirror_json` file is up to date with your Terraform configurations:

        tf_requirements_test(
            name = "providers_test",
            srcs = ["//live/prod", "//live/staging", "//modules/net"],
            requirements = ["live/prod", "live/staging"],
        )

    The test is hermetic: it reads only `srcs` and the lock file entries of remote modules.

    Args:
        name: name of the target.
        srcs: the `tf_module` targets of `requirements` and of every module that they call. The test fails if one is missing. They must be
            visible to this package, as with `visibility = ["//:__pkg__"]`. If you list files instead, include each `.terraform.lock.hcl`.
        requirements: the root modules to read, as in `tf_providers_lock`. Patterns are not allowed.
        mirror_json: the file to check, which must be in this package.
        repair: the command that a failing test suggests. The default runs your `tf_providers_lock` target.
        tags: additional tags.
        **kwargs: common test attributes, such as `size`.
    """
    requirements_test(
        name = name,
        srcs = srcs,
        mirror_json = mirror_json,
        repair = repair or "bazel run " + lock_target(CONFIG.names),
        requirements = requirements,
        tags = tags,
        versions = versions_files([] if type(requirements) == "select" else requirements),
        **kwargs
    )

def rules_tf_toolchain(name):
    """Declares a toolchain that lets [rules_tf](from-rules-tf.md) use the mirror and the locked Terraform.

    List it in `register_toolchains`, before the toolchains of rules_tf.

    Args:
        name: name of the target.
    """
    rules_tf_runtime(
        name = name + ".runtime",
        mirror = Label("@tf_toolchains//:mirror_tree"),
        tool = Label("@tf_toolchains//:" + CONFIG.tool),
    )

    # A text, and no Label: @rules_tf is the caller's, and this module does not depend on it.
    native.toolchain(name = name, toolchain = name + ".runtime", toolchain_type = "@rules_tf//:tf_toolchain_type")
