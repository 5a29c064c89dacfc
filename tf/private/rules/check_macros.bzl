"""The macros for users' own checks and providers."""

load(":built_provider.bzl", _tf_provider = "tf_provider")
load(":check.bzl", _tf_check = "tf_check")

visibility(["//tf/..."])

def tf_check(name, tool, args = [], data = [], env = {}, needs_providers = True, visibility = ["//visibility:public"], **kwargs):
    """Declares a [custom check](checks.md) for `checks` of `tf_module` or `plan_checks` of `tf_root_module`.

    The check passes if `tool` exits with code 0.

    Args:
        name: name of the target. Each module's test is named `<module>.<name>`.
        tool: the executable target or file to run. A target includes its runfiles.
        args: the arguments, one per element. Only `$(rootpath LABEL)` and `$(rootpaths LABEL)` are expanded, to the absolute paths of files
            in `data`.
        data: the files and other programs that `tool` needs.
        env: environment variables, which are expanded like `args`.
        needs_providers: set this to `False` if the check needs no providers, so that a module's test downloads none.
        visibility: the standard Bazel attribute.
        **kwargs: common attributes. If `tool` is a test, set `testonly`.
    """
    _tf_check(
        name = name,
        args = args,
        data = data,
        env = env,
        needs_providers = needs_providers,
        tool = tool,
        visibility = visibility,
        **kwargs
    )

def tf_provider(name, source, version, binary, visibility = ["//visibility:public"], **kwargs):
    """Declares a provider that Bazel builds, for `built_providers` of `tf_module` and `tf_root_module`.

    It replaces all published versions of `source`. `//:sync` adds it to the targets that require that source, without querying a registry.
    `.terraform.lock.hcl` lists its version without checksums, so rebuilding the provider does not change that file.

    Args:
        name: name of the target.
        source: the address used in `required_providers`, such as `"acme.dev/acme/widget"`. `//:sync` can read only a string literal here.
        version: the version that must satisfy your constraints, such as `"1.0.0"`.
        binary: an executable file or target, such as a `go_binary`.
        visibility: the standard Bazel attribute.
        **kwargs: common attributes, such as `tags`.
    """
    _tf_provider(name = name, binary = binary, source = source, version = version, visibility = visibility, **kwargs)
