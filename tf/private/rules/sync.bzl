"""The rule behind //tf:sync."""

load("//tf/private:facts.bzl", "EXTENSION_ID")
load(":launcher.bzl", "HOST_HELPER", "launcher", "runfile")

visibility(["//tf/..."])

def _sync_impl(ctx):
    args = ["sync", "--extension", EXTENSION_ID]
    args += ["--lockfile", {"workspace": "MODULE.bazel.lock"}]
    args += ["--manifest", {"runfile": runfile(ctx.file._manifest)}]
    args += ["--modules", {"runfile": runfile(ctx.file._modules)}]
    return launcher(ctx, ctx.file._helper, {"args": args}, [ctx.file._manifest, ctx.file._modules])

sync = rule(
    implementation = _sync_impl,
    attrs = {
        "probe": attr.label(doc = "A `toolchain_probe`, to have Bazel load all registered toolchains first."),
        "_helper": HOST_HELPER,
        "_manifest": attr.label(allow_single_file = True, default = Label("@tf_toolchains//:manifest.json")),
        "_modules": attr.label(allow_single_file = True, default = Label("@tf_toolchains//:modules.json")),
    },
    doc = "Runs `tfmirror sync` in the workspace. It needs no provider.",
    executable = True,
)
