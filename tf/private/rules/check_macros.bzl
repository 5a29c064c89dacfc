"""The macros for users' own checks and providers."""

load(":built_provider.bzl", _tf_provider = "tf_provider")
load(":check.bzl", _tf_check = "tf_check")

visibility(["//tf/..."])

def tf_check(name, tool, args = [], data = [], env = {}, needs_providers = True, visibility = ["//visibility:public"], **kwargs):
    """A command for `checks` of `tf_module` or `plan_checks` of `tf_root_module`. It passes if it exits with 0.

    See docs/targets/checks.md.

    Args:
        name: name of the target. It is the suffix of each module's test.
        tool: an executable target, which comes with its runfiles, or an executable file.
        args: arguments, one for each element. `$(rootpath LABEL)` and `$(rootpaths LABEL)` become absolute paths of `data`.
            No other text is expanded.
        data: files and other tools that it needs.
        env: environment variables, expanded like `args`.
        needs_providers: `False` fetches no provider for a module's test.
        visibility: the standard Bazel attribute.
        **kwargs: common attributes, such as `testonly`, which a test as `tool` requires.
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
    """A provider that Bazel builds, for `built_providers` of `tf_module` and `tf_root_module`.

    It takes the place of all published versions of its source. Sync lists it in the targets that require that source, and
    queries no registry for it. `.terraform.lock.hcl` has its version without checksums, so a rebuild does not change that file.

    Args:
        name: name of the target.
        source: as in `required_providers`, such as `"acme.dev/acme/widget"`. Sync reads only a literal string.
        version: the version that constraints are compared with, such as `"1.0.0"`.
        binary: an executable target, such as a `go_binary`, or an executable file.
        visibility: the standard Bazel attribute.
        **kwargs: common attributes.
    """
    _tf_provider(name = name, binary = binary, source = source, version = version, visibility = visibility, **kwargs)
