"""Macros that lock, install and share the provider mirror."""

load("@tf_toolchains//:config.bzl", "CONFIG")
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
    """Verifies again what MODULE.bazel.lock records about providers, and updates it.

    Providers are verified when the first build resolves them. `bazel run` of this target asks the registries
    anew, and reports or records what has changed. Arguments after `--` go to `tfmirror lock`:

        bazel run //:providers_lock                  # verify everything again, and record it
        bazel run //:providers_lock -- --upgrade     # take the newest versions that the constraints allow
        bazel run //:providers_lock -- --check       # compare with what is recorded; exit code 1 if it differs

    In CI, run the check before any other command of Bazel, so that nothing in a changed lockfile has an
    effect before:

        bazel run --lockfile_mode=off //:providers_lock -- --check --base refs/remotes/origin/main

    With `requirements` it reads these root modules, their test files, and all modules that they call, remote ones
    too. Then it can write two things. `--check` shows a difference in them, and writes nothing.

    * With `lock_files`, a `.terraform.lock.hcl` for each root module. It has the providers of that module only,
      for all platforms, so `terraform init -lockfile=readonly` passes.
    * With `mirror_json`, a file of all providers that they require, of all remote modules, and of who wants them.
      `mirror_json` of `tf.download` takes its entries from there. Without it, the entries in `MODULE.bazel` are yours to write.

    The target depends on no package, so it downloads none, and it runs whatever packages are refused. It is
    tagged `manual`: a build of `//...` needs no helper.

    Args:
        name: name of the target. Messages propose `bazel run //:providers_lock`.
        lock_files: whether to write a `.terraform.lock.hcl` beside each root module of `requirements`. What is locked
            there stays until you upgrade.
        mirror_json: path of the file for what is gathered, below the directory of this package. It need not exist
            before. Strings in it are yours and stay.
        requirements: paths of root modules, below the directory of this package; `.` is that directory. A single
            `.tf` or `.tf.json` file can stand for its directory. Then only that file is gathered, but
            the lock file has the providers of the whole directory, as terraform always reads all of it.
        tags: as for every rule.
        **kwargs: further attributes that every rule has, such as `visibility`.
    """
    warn_deprecated(name, kwargs)
    providers_lock(
        name = name,
        lock_files = lock_files,
        mirror_json = mirror_json,
        requirements = requirements,
        tags = tags + ["manual"],
        **kwargs
    )

def tf_providers_install(name, tags = [], **kwargs):
    """Fills the plugin cache of terraform and tofu with the providers of MODULE.bazel.

        export TF_PLUGIN_CACHE_DIR=~/.terraform.d/plugin-cache
        bazel run //:providers_install

    After that, `terraform init` and `tofu init` outside of Bazel take these providers from the cache. The root module
    needs a `.terraform.lock.hcl` with `h1:` hashes, which `lock_files` of `tf_providers_lock` writes. Packages are
    copied from Bazel, which has verified them. Any number of runs may fill one cache at the same time.

    Arguments after `--` go to `tfmirror install`, such as `--plugin-cache-dir`. The target is tagged `manual`, because
    it needs the packages of all providers.

    Args:
        name: name of the target, such as `providers_install`.
        tags: as for every rule.
        **kwargs: further attributes that every rule has, such as `visibility`.
    """
    providers_install(name = name, tags = tags + ["manual"], tool = CONFIG.tool, **kwargs)

def tf_requirements_test(
        name,
        srcs,
        requirements,
        mirror_json = "providers.json",
        repair = "bazel run //:providers_lock",
        tags = [],
        **kwargs):
    """Fails if a file of gathered requirements is not what the configurations require.

        tf_requirements_test(
            name = "providers_test",
            srcs = ["//live/prod", "//live/staging", "//modules/net"],
            requirements = ["live/prod", "live/staging"],
        )

    It needs no network, and sees nothing but its `srcs` and what is recorded about remote modules. A module that is
    called and not there is an error.

    Args:
        name: name of the target.
        srcs: the `tf_module` targets of `requirements` and of all modules that they call. Their `visibility` must
            include this package, as in `visibility = ["//:__pkg__"]`. Files of your own choice must have each
            `.terraform.lock.hcl` among them.
        requirements: as for `tf_providers_lock`.
        mirror_json: the file, of this package.
        repair: the command that writes the file, for the message.
        tags: as for every rule.
        **kwargs: further attributes that every test has, such as `size`.
    """
    warn_deprecated(name, kwargs)
    requirements_test(
        name = name,
        srcs = srcs,
        mirror_json = mirror_json,
        repair = repair,
        requirements = requirements,
        tags = tags,
        **kwargs
    )

def rules_tf_toolchain(name):
    """Gives the rules of rules_tf the providers and the terraform from here.

    Name the target in `register_toolchains`, before those of rules_tf. docs/migrating.md has an example.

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
