"""Starlark providers for custom rules. Load them from `@rules_tf_mirror//tf:defs.bzl`."""

visibility("public")  # the targets that return them are declared in generated repositories

TfPackageInfo = provider(
    doc = "An unpacked package of a Terraform or OpenTofu provider.",
    fields = {
        "directory": "File: A source directory for `-plugin-dir`, with only this package in it.",
        "files": "depset of File: The inputs that an action needs to use `directory`.",
        "host": "string: The registry's hostname, with its port unless that is 443.",
        "namespace": "string: The provider's namespace.",
        "platform": "string: The platform, such as `linux_amd64`.",
        "stamp": "File: A file next to `directory` that changes whenever the package does.",
        "type": "string: The provider's name without its namespace.",
        "version": "string: The version, in canonical form.",
    },
)

TfMirrorInfo = provider(
    doc = "The packages for one platform.",
    fields = {
        "index": "File: A JSON list of the packages and remote modules, with the reason for each that is unavailable.",
        "inputs": "depset of File: The files that `index` refers to.",
        "modules": "depset of File: A stamp file for each remote module. The module's files are next to it, in `module`.",
        "packages": "list of TfPackageInfo: The packages, sorted by address and version.",
        "platform": "string: The platform, such as `linux_amd64`.",
        "schemas": "depset of File: Provider schemas, in a private format.",
    },
)

TfModuleInfo = provider(
    doc = "A Terraform module's files and dependencies. A transitive field also covers the module's `deps`.",
    fields = {
        "built_providers": "depset: Optional, transitive. The `tf_provider` targets, in a private format.",
        "default_data": "depset of File: Optional, transitive. The files used when `data` is omitted, for local tests only.",
        "dep_directories": "depset of string: Optional. The `directory` of each direct or indirect dependency.",
        "directory": "string: The module's directory in the runfiles, such as `_main/live/prod`.",
        "globbed_data": "depset of File: Optional, transitive. The files of `tf_glob` targets, which can include files that Git ignores.",
        "globs": "depset: Optional. The patterns of those targets, in a private format.",
        "label": "string: The target's label.",
        "listed": "struct: Optional. The `sources` that no `tf_glob` selected, in a private format.",
        "providers": "list of string: Optional. The `providers` attribute.",
        "sources": "depset of File: Transitive. The configuration and data. With `fileset`, this can include files that Git ignores.",
        "tests": "list of File: The module's own test files.",
        "values": "list of File: The module's variable files.",
        "version": "string: The Terraform or OpenTofu version for the tests, or empty for the default.",
        "versions_file": "File: Optional. The `locked.tfversions` in the module's directory, or None. It is not among the `sources`.",
    },
)

TfToolInfo = provider(
    doc = "Terraform, OpenTofu or a related tool. The toolchain `@rules_tf_mirror//tf:toolchain_type` provides one in its field `tf`.",
    fields = {
        "file": "File: The binary.",
        "files": "dict of File: The configuration and rulesets, by their paths relative to the binary.",
        "name": "string: `terraform`, `tofu`, `tflint` or `terraform-docs`.",
        "problem": "string: Why the tool is unavailable, or empty.",
        "version": "string: The version, such as `1.9.5`, or empty if unknown.",
    },
)
