"""Providers that Bazel builds: `tf_provider` in //tf:defs.bzl."""

load(":launcher.bzl", "executable_of")
load(":providers.bzl", "TfModuleInfo")

visibility(["//tf/..."])

BuiltProviderInfo = provider(
    doc = "A tf_provider.",
    fields = {
        "binary": "File: the executable.",
        "data": "depset of File: its runfiles, without itself.",
        "label": "string: the label of the target.",
        "source": "string: as written.",
        "version": "string: as written.",
    },
)

def built_providers(modules, own = []):
    """A depset with the BuiltProviderInfo of some tf_provider targets, and those of modules."""
    return depset(
        [target[BuiltProviderInfo] for target in own],
        transitive = [getattr(module[TfModuleInfo], "built_providers", depset()) for module in modules],
    )

def built_provider_params(provider, path, mirror):
    """A BuiltProvider of tools/internal/targets/run/staging, whose binary is at a path."""
    return {"binary": path, "label": provider.label, "platform": mirror.platform, "source": provider.source, "version": provider.version}

def built_provider_runfiles(ctx, providers):
    """What the binaries of a list of providers need at run time."""
    return ctx.runfiles(transitive_files = depset(transitive = [provider.data for provider in providers]))

def _tf_provider_impl(ctx):
    binary = executable_of(ctx, "binary", ctx.attr.binary)
    return [
        DefaultInfo(files = depset([binary])),
        BuiltProviderInfo(
            binary = binary,
            data = depset([file for file in ctx.attr.binary[DefaultInfo].default_runfiles.files.to_list() if file != binary]),
            label = str(ctx.label).removeprefix("@@") if not ctx.label.repo_name else str(ctx.label),
            source = ctx.attr.source,
            version = ctx.attr.version,
        ),
    ]

tf_provider = rule(
    implementation = _tf_provider_impl,
    attrs = {
        "binary": attr.label(allow_files = True, mandatory = True, doc = "The provider's executable."),
        "source": attr.string(mandatory = True, doc = "Its source address."),
        "version": attr.string(mandatory = True, doc = "Its version."),
    },
    doc = "A provider that Bazel builds; see `tf_provider` in //tf:defs.bzl.",
    provides = [BuiltProviderInfo],
)
