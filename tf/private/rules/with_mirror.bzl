"""The rule behind @tf_toolchains//:with_mirror."""

load(":launcher.bzl", "HELPER_TOOLCHAIN", "launcher", "runfile")
load(":providers.bzl", "TfMirrorInfo", "TfToolInfo")

visibility("public")  # loaded by generated repositories

def _tf_with_mirror_impl(ctx):
    helper = ctx.toolchains[HELPER_TOOLCHAIN].tfmirror
    tool = ctx.attr.tool[TfToolInfo]
    if tool.problem:
        return launcher(ctx, helper, {"run": {"problem": tool.problem}}, [])

    # The directory goes on PATH, and the binary of tf.local may have any name.
    program = ctx.actions.declare_file("{}.bin/{}{}".format(ctx.label.name, tool.name, ".exe" if tool.file.extension == "exe" else ""))
    ctx.actions.symlink(output = program, target_file = tool.file, is_executable = True)
    args = ["with-mirror", "--tool", tool.name, "--program", {"runfile": runfile(program)}] + ([] if tool.version else ["--local"])

    # A stamp leads to its package. As runfiles, the directories would be read once more.
    stamps = [package.stamp for package in ctx.attr.mirror[TfMirrorInfo].packages]
    for stamp in stamps:
        args += ["--package", {"runfile": runfile(stamp)}]
    return launcher(ctx, helper, {"args": args}, [program] + stamps)

tf_with_mirror = rule(
    implementation = _tf_with_mirror_impl,
    attrs = {
        "mirror": attr.label(mandatory = True, providers = [TfMirrorInfo]),
        "tool": attr.label(mandatory = True, providers = [TfToolInfo]),
    },
    doc = "Runs any command with the tool on PATH, and with the mirror as the only source of providers.",
    executable = True,
    toolchains = [HELPER_TOOLCHAIN],
)
