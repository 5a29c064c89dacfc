"""The helper of a platform, for rules whose targets run there."""

visibility("public")  # loaded by a generated repository

def _helper_toolchain_impl(ctx):
    return platform_common.ToolchainInfo(tfmirror = ctx.file.program)

helper_toolchain = rule(
    implementation = _helper_toolchain_impl,
    attrs = {"program": attr.label(allow_single_file = True, mandatory = True)},
    doc = "A helper. The toolchain has it as `tfmirror`, a File.",
)

def _unavailable_helper_impl(ctx):
    fail(ctx.attr.problem)

unavailable_helper = rule(
    implementation = _unavailable_helper_impl,
    attrs = {"problem": attr.string(mandatory = True)},
    doc = "Stands for a helper that this machine cannot get. It fails only in analysis, so `bazel query 'rdeps(//..., X)'` works.",
)
