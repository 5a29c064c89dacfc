"""The module extension of rules_tf_mirror.

    tf = use_extension("@rules_tf_mirror//tf:extensions.bzl", "tf_repositories")
    tf.download(
        version = "1.9.5",
        mirror = [
            "hashicorp/random:~> 3.1.0",
            "registry.acme.dev/acme/widget:1.4.0",
        ],
    )
    use_repo(tf, "tf_toolchains")
    register_toolchains("@tf_toolchains//:all")

The first build selects a version for each entry, verifies who signed it, and records both in
MODULE.bazel.lock. Commit that file. Later builds ask nobody, and Bazel downloads a package when a target
needs it. After a change of the entries, the next build or `bazel mod deps` records what is new.

Targets of the hub `@tf_toolchains`:

* `:mirror`: the providers of the target platform, unpacked; one directory per package, each for a
  `-plugin-dir` of its own.
* `:mirror_<os>_<arch>`: the same for a platform by name.
* `:<host>/<namespace>/<type>/<version>` and `:<host>/<namespace>/<type>/<version>/<os>_<arch>`: one package.
  A port is written with `_`.
* `:mirror_tree`: a copy of `:mirror` in one folder.
* `:terraform` (with `use_tofu`: `:tofu`): the program that `version` names, and `:terraform/<version>` for each of
  `other_versions`. `register_toolchains("@tf_toolchains//:all")` offers the first one to rules.
* `:manifest.json`: what was asked for and selected: the input of `tf_providers_lock`.

# What is verified

Every version that is recorded was verified before. Its package must have the hash that the publisher has
signed. HashiCorp and OpenTofu sign with keys that are built in here. Of other providers the first signer is
recorded, and the same one must sign all later versions. Where something is refused, only the packages that it
concerns fail, and the text ends with what to do.

If nobody signs a provider, the root module must say that this is all right:

    tf.download(
        mirror = ["acme/widget:1.4.0"],
        exceptions = {"acme/widget": ["unsigned"]},
    )

`signers` names the keys that may sign, so that not even the first one is taken on trust.
`provider_locks_strict` refuses providers for which only a mirror vouches. A `tf_providers_lock` target
(//tf:defs.bzl) verifies again what is recorded, which protects against changes by others.

# Where providers come from

By default from their own registries. The helper asks them with the credentials, `host` blocks and credentials
helper of the CLI configuration. Tags name other sources, which are asked in their order:

    tf.source(network_mirror = "https://mirror.acme.dev/providers/", include = ["hashicorp/*"])
    tf.source(filesystem_mirror = "//third_party/providers:BUILD.bazel")
    tf.source(direct = True, exclude = ["hashicorp/*"])
    tf.host(host = "registry.acme.dev", providers = "https://registry.acme.dev/api/v1/providers/")

With `installation = "config"` the CLI configuration's `provider_installation` decides instead. All this
matters only for what is not recorded yet, until `bazel run //:providers_lock -- --upgrade` asks again.

# What is recorded

Facts in MODULE.bazel.lock, one for each answer. docs/json.md has an example of each kind. After a merge conflict
take either side and run `bazel mod deps`. A Bazel without facts (before 8.5) records the generated repositories
instead. There, an entry that fails makes the whole extension fail.
"""

load("//tf/private/extension:helper.bzl", _tfmirror = "tfmirror")
load("//tf/private/extension:tags.bzl", "download", "host", "local", "module", "source")
load("//tf/private/extension:tf_repositories.bzl", "tf_repositories_impl")

# MODULE.bazel.lock names the extension by this file and this name; lock files of all users depend on both.
tf_repositories = module_extension(
    implementation = tf_repositories_impl,
    doc = "Selects and verifies providers, records the answers, and declares a repository per package.",
    tag_classes = {"download": download, "host": host, "local": local, "module": module, "source": source},
)

tfmirror = _tfmirror
