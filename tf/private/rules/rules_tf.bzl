"""For those who keep the rules of rules_tf: `rules_tf_toolchain` in //tf:defs.bzl."""

load(":providers.bzl", "TfMirrorInfo", "TfToolInfo")

visibility(["//tf/..."])

def _rules_tf_runtime_impl(ctx):
    tool, mirror = ctx.attr.tool[TfToolInfo], ctx.file.mirror
    if tool.problem:
        fail(tool.problem)
    return platform_common.ToolchainInfo(runtime = struct(
        deps = [tool.file, mirror],
        mirror = mirror,
        mirror_path = mirror.short_path,  # newer forks read it instead of `mirror`
        mirror_versions = [
            "{}/{}/{}@{}".format(package.host, package.namespace, package.type, package.version)
            for package in ctx.attr.mirror[TfMirrorInfo].packages
        ],
        tf = tool.file,
    ))

rules_tf_runtime = rule(
    implementation = _rules_tf_runtime_impl,
    attrs = {
        "mirror": attr.label(allow_single_file = True, mandatory = True, providers = [TfMirrorInfo]),
        "tool": attr.label(mandatory = True, providers = [TfToolInfo]),
    },
    doc = "What the rules of rules_tf expect of their toolchain.",
)
