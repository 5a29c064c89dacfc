"""The helper of a platform, for rules whose targets run there."""

visibility("public")  # loaded by a generated repository

def _helper_toolchain_impl(ctx):
    return platform_common.ToolchainInfo(tfmirror = ctx.file.program)

helper_toolchain = rule(
    implementation = _helper_toolchain_impl,
    attrs = {"program": attr.label(allow_single_file = True, mandatory = True)},
    doc = "A helper. The toolchain has it as `tfmirror`, a File.",
)
