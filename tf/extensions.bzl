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

The first build selects a version for each entry, verifies its signature, and records the result in MODULE.bazel.lock.
Commit that file. Later builds query no registry, and Bazel downloads each package on demand. After you change an entry,
the next build or `bazel mod deps` updates the lockfile.

Targets of the hub repository `@tf_toolchains`:

* `:mirror`: the unpacked providers of the target platform, one `-plugin-dir` directory per package.
* `:mirror_<os>_<arch>`: the same for a named platform.
* `:<host>/<namespace>/<type>/<version>` and `:<host>/<namespace>/<type>/<version>/<os>_<arch>`: one package.
  `_` replaces the colon before a port.
* `:mirror_tree`: a copy of `:mirror` in a single directory.
* `:terraform` (with `use_tofu`, `:tofu`): the binary of `version`, which is the default toolchain.
  `:terraform/<version>` exists for each of `other_versions`.
* `:manifest.json`: the entries and their selected versions; the input of `tf_providers_lock`.

# Verification

A version is recorded only if its packages match the checksums that the publisher signed. The HashiCorp and OpenTofu keys
are built in. Other publishers are trusted on first use: the recorded key must sign all later versions. A verification
failure affects only the packages concerned.

An unsigned provider needs an exception in the root module:

    tf.download(
        mirror = ["acme/widget:1.4.0"],
        exceptions = {"acme/widget": ["unsigned"]},
    )

`signers` pins keys in advance. `provider_locks_strict` rejects providers that have only a mirror's checksum.
`tf_providers_lock` (//tf:defs.bzl) re-verifies the lockfile, which detects tampering.

# Provider sources

By default, providers come from their origin registries, using the credentials, `host` blocks and credentials helper of
the CLI configuration. Tags declare other sources, which are tried in order:

    tf.source(network_mirror = "https://mirror.acme.dev/providers/", include = ["hashicorp/*"])
    tf.source(filesystem_mirror = "//third_party/providers:BUILD.bazel")
    tf.source(direct = True, exclude = ["hashicorp/*"])
    tf.host(host = "registry.acme.dev", providers = "https://registry.acme.dev/api/v1/providers/")

`installation = "config"` uses `provider_installation` from the CLI configuration instead. A change of sources affects
recorded providers only after `bazel run //:providers_lock -- --upgrade`.

# Lockfile

Results are stored as facts in MODULE.bazel.lock; docs/json.md lists them. After a merge conflict, take either side and
run sync or the lock target. Bazel before 8.5 has no facts and records the generated repositories instead; there, one
failing entry fails the whole extension.
"""

load("//tf/private/extension:helper.bzl", _tfmirror = "tfmirror")
load("//tf/private/extension:tags.bzl", "download", "host", "local", "module", "source")
load("//tf/private/extension:tf_repositories.bzl", "tf_repositories_impl")

# MODULE.bazel.lock names the extension by this file and this name; lock files of all users depend on both.
tf_repositories = module_extension(
    implementation = tf_repositories_impl,
    doc = "Selects and verifies providers, records the results, and declares a repository per package.",
    tag_classes = {"download": download, "host": host, "local": local, "module": module, "source": source},
)

tfmirror = _tfmirror
