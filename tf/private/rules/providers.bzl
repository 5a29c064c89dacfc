"""Starlark providers for custom rules. Load them from `@rules_tf_mirror//tf:defs.bzl`."""

visibility("public")  # the targets that return them are declared in generated repositories

TfPackageInfo = provider(
    doc = "One package of a Terraform or OpenTofu provider, unpacked.",
    fields = {
        "directory": "File: a source directory for `-plugin-dir`. It holds this package alone, below its address.",
        "files": "depset of File: everything that an action must have as input to use `directory`.",
        "host": "string: host name of the registry, with the port unless it is 443.",
        "namespace": "string: the namespace.",
        "platform": "string: such as `linux_amd64`.",
        "stamp": "File: changes with the package. It is next to `directory`.",
        "type": "string: the provider's type, its name without the namespace.",
        "version": "string: canonical version.",
    },
)

TfMirrorInfo = provider(
    doc = "Packages of one platform.",
    fields = {
        "index": "File: packages and remote modules as JSON, and why others are unavailable.",
        "inputs": "depset of File: the files that `index` refers to.",
        "modules": "depset of File: the stamp of each remote module's package, next to its directory `module`.",
        "packages": "list of TfPackageInfo: sorted by address and version.",
        "platform": "string: such as `linux_amd64`.",
        "schemas": "depset of File: recorded provider schemas, in a private format.",
    },
)

TfModuleInfo = provider(
    doc = "A terraform module: its files and its dependencies.",
    fields = {
        "built_providers": "depset: optional. The `tf_provider` targets of it and its deps, in a private format.",
        "default_data": "depset of File: optional. Undeclared files of it and its deps, for local tests only.",
        "dep_directories": "depset of string: optional. The `directory` of each transitive dep.",
        "directory": "string: its directory below the root of the runfiles, such as `_main/live/prod`.",
        "globbed_data": "depset of File: optional. The files of the `tf_glob` targets of it and its deps. Git may ignore some.",
        "globs": "depset: optional. The patterns of those targets, in a private format.",
        "label": "string: the label of its target.",
        "listed": "struct: optional. The part of `sources` that no `tf_glob` has selected, in a private format.",
        "providers": "list of string: optional. Its `providers` attribute.",
        "sources": "depset of File: configuration and data of it and its deps. Through a `fileset`, it can have files that Git ignores.",
        "tests": "list of File: its own tests.",
        "values": "list of File: its variable files.",
        "version": "string: the Terraform or OpenTofu version for its tests; empty for the default.",
    },
)

TfToolInfo = provider(
    doc = """terraform, tofu, or a related tool. The toolchain `@rules_tf_mirror//tf:toolchain_type` has one
as `tf`.""",
    fields = {
        "file": "File: the binary.",
        "files": "dict of File: its configuration and its rulesets, by path relative to the binary.",
        "name": "string: `terraform`, `tofu`, `tflint` or `terraform-docs`.",
        "problem": "string: why the tool is unavailable, or empty.",
        "version": "string: such as `1.9.5`; empty if it is not known.",
    },
)
