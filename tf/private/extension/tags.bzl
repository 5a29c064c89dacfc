"""The tags of the extension: what users write in MODULE.bazel."""

load("//tf/private:deprecated.bzl", "DEPRECATED_DOWNLOAD_ATTRS")

visibility(["//tf/..."])

download = tag_class(
    attrs = {
        "downloader_config": attr.label(
            allow_single_file = True,
            doc = """The file that `.bazelrc` gives to Bazel's downloader (`--downloader_config`), for networks where
only an internal mirror can be reached. Version lists and signatures are then asked for at the same place as
packages. Root module only.""",
        ),
        "exceptions": attr.string_list_dict(
            doc = """What is accepted although it would be refused: reasons by provider, such as
`{"acme/widget": ["unsigned"]}`. A key is a version (`acme/widget:1.4.0`), a provider, a host with a namespace
(`registry.acme.dev/acme`) or a host. Reasons: `unsigned` (nobody signed it), `checksum` (only the word of a mirror
stands behind it; needed with `provider_locks_strict` or `signers`), `sha1` (the signature is made with SHA-1),
`changed` (a version has other content than what is recorded). Root module only.""",
        ),
        "installation": attr.string(
            doc = """Where providers come from. By default, and with `direct`, the tags `tf.source` say it for everybody.
With `config`, it is `provider_installation` in the CLI configuration of the person who builds. Root module only.""",
            values = ["", "config", "direct"],
        ),
        "mirror": attr.string_list(
            doc = """Providers to record, each as `[host/]namespace/type:constraint`, or without `:constraint` for the
newest release. The same provider may be listed with several constraints and versions. Any module may add entries.""",
        ),
        "mirror_json": attr.label(
            allow_single_file = [".json"],
            doc = """A file with such entries as a JSON array, instead of `mirror`. `tf_providers_lock` writes it from
the configurations that its `requirements` name. As long as the file does not exist, it counts as empty.""",
        ),
        "optional_platforms": attr.string_list(
            doc = """Platforms that a provider may lack: the mirror of such a platform then goes without that provider.
Otherwise it fails. A platform that is not in `platforms` is added. Root module only.""",
        ),
        "platforms": attr.string_list(
            doc = """All platforms to resolve, as `<os>_<arch>`. By default Linux and macOS on amd64 and arm64, and
`windows_amd64`; a list of yours replaces these. They do not depend on the machine, so MODULE.bazel.lock is the same
everywhere. Root module only.""",
        ),
        "provider_locks": attr.label_list(
            allow_files = True,
            doc = """Dependency locks (`.terraform.lock.hcl`) of this workspace. Their `zh:` hashes vouch for versions
that nobody signed. A hash that contradicts a signature is an error. Root module only.""",
        ),
        "provider_locks_strict": attr.bool(
            doc = """Whether a provider needs a signature or an entry in `provider_locks`. By default the word of a
mirror is enough, and there is a warning. Root module only.""",
        ),
        "signers": attr.string_list_dict(
            doc = """Full fingerprints of the keys that may sign, by provider (`acme/widget`) or by host and namespace
(`registry.acme.dev/acme`). Without it, whoever signed the first version that was resolved must sign all others. The
keys of HashiCorp and OpenTofu are built in for their own namespaces, and stay valid there. Root module only.""",
        ),
        "other_versions": attr.string_list(
            doc = """More versions of the tool beside `version`, so that configurations can be upgraded one by one.
`@tf_toolchains//:terraform/1.10.5` is one of them. Root module only.""",
        ),
        "tfdoc_version": attr.string(
            doc = """Exact version of terraform-docs, such as `0.20.0`. `bazel run @tf_toolchains//:docs` then documents
modules in their `README.md`, and `tf_module` tests that it is current. Only that of the root module counts.""",
        ),
        "tflint_config": attr.label(
            allow_single_file = [".hcl"],
            doc = """The configuration of tflint for all modules, such as `//:.tflint.hcl`. Bazel downloads the rulesets
that it names. Without it, the recommended rules for terraform count. Only that of the root module counts.""",
        ),
        "tflint_version": attr.string(
            doc = """Exact version of tflint, such as `0.64.0`. `tf_module` then has a test that runs it. Only that of
the root module counts.""",
        ),
        "tool_key": attr.label(
            allow_single_file = True,
            doc = """Public key (ASCII-armored) that signs terraform or tofu, in place of the key of HashiCorp or
OpenTofu, which is built in. It is for builds of your own. Root module only.""",
        ),
        "use_tofu": attr.bool(
            doc = """Whether the tool is OpenTofu. Providers without a host are then those of registry.opentofu.org.
Root module only.""",
        ),
        "version": attr.string(
            doc = """Version of terraform, or of tofu with `use_tofu`: an exact one such as `1.9.5`, or a constraint
such as `~> 1.9`. Bazel downloads it when a target needs it, after its signature was verified. With `tf.local`
only `other_versions` are downloaded. Registries are told the version. Root module only.""",
        ),
    } | DEPRECATED_DOWNLOAD_ATTRS,
    doc = "Providers to record, and, in the root module, for which tool and which platforms.",
)

local = tag_class(
    attrs = {
        "from_path": attr.bool(
            doc = """Whether to take the first terraform on PATH (with `use_tofu`, tofu). Each machine has its own.""",
        ),
        "terraform": attr.string(
            doc = """Label of the program in this workspace, such as `//tools:terraform`, or an absolute path.""",
        ),
        "tofu": attr.string(doc = "The same for OpenTofu."),
    },
    doc = "A terraform or tofu that is there already, instead of one that Bazel downloads. Root module only.",
)

module = tag_class(
    attrs = {
        "source": attr.string(
            mandatory = True,
            doc = """The source as in a `module` block: `terraform-aws-modules/vpc/aws`, or in full
`git::https://github.com/acme/net.git?ref=v1.2.0` or `https://files.acme.dev/net-1.2.0.zip`. For a folder in it, add
`//` and the folder: `terraform-aws-modules/vpc/aws//modules/endpoints`.""",
        ),
        "version": attr.string(doc = "The constraint, such as `~> 5.8`, for modules of registries. Empty: the newest."),
    },
    doc = "A remote module to record, with all modules that it calls. Any module may add some.",
)

# One class for all kinds of sources, because Bazel keeps the order of tags only within a class.
source = tag_class(
    attrs = {
        "direct": attr.bool(doc = "The providers' own registries."),
        "exclude": attr.string_list(
            doc = """Patterns of providers that this source is not asked for, such as `registry.acme.dev/*/*`. They win
over `include`.""",
        ),
        "filesystem_mirror": attr.label(
            allow_single_file = True,
            doc = """A directory of this workspace, or a file directly in it such as its BUILD file. It is a filesystem
mirror with packages as zip files, as `terraform providers mirror` writes it. Unpacked packages in it are an error.""",
        ),
        "include": attr.string_list(
            doc = "Patterns of providers that this source is asked for, such as `hashicorp/*`; by default all.",
        ),
        "network_mirror": attr.string(doc = "Base URL of a network mirror, with https."),
        "oci_mirror": attr.string(
            doc = """Template for addresses of OCI repositories, such as
`registry.example.com/${hostname}/${namespace}/${type}`. With `use_tofu` only.""",
        ),
    },
    doc = """A place to take providers from: exactly one of `direct`, `network_mirror`, `filesystem_mirror` and
`oci_mirror`. Sources are asked in the order of their tags, as the methods of `provider_installation` are. With such a
tag, a provider's own registry is asked only if a `direct` source includes the provider. Root module only.""",
)

host = tag_class(
    attrs = {
        "host": attr.string(
            mandatory = True,
            doc = "The host as it stands in addresses of providers, such as `registry.acme.dev`.",
        ),
        "providers": attr.string(
            mandatory = True,
            doc = """Base URL of its provider registry, instead of the one that the host itself names. Credentials for
the host are sent there only if the URL is on that host.""",
        ),
    },
    doc = """Where the registry of a host is, like a `host` block of a CLI configuration. It wins over such a block.
Root module only.""",
)
