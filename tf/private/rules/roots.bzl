"""The rule behind //tf:roots."""

load(":launcher.bzl", "HOST_HELPER", "launcher", "runfile")

visibility(["//tf/..."])

def _roots_impl(ctx):
    args = ["roots", "--workspace", {"workspace": "."}]
    args += ["--manifest", {"runfile": runfile(ctx.file._manifest)}, "--modules", {"runfile": runfile(ctx.file._modules)}]
    return launcher(ctx, ctx.file._helper, {"args": args}, [ctx.file._manifest, ctx.file._modules])

roots = rule(
    implementation = _roots_impl,
    attrs = {
        "_helper": HOST_HELPER,
        "_manifest": attr.label(allow_single_file = True, default = Label("@tf_toolchains//:manifest.json")),
        "_modules": attr.label(allow_single_file = True, default = Label("@tf_toolchains//:modules.json")),
    },
    doc = "Lists, plans and applies many root modules. It queries Bazel for them, so it depends on no root and no provider.",
    executable = True,
)
