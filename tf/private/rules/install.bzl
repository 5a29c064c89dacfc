"""The rule behind `tf_providers_install`."""

load("@tf_toolchains//:config.bzl", "CONFIG")
load(":launcher.bzl", "HOST_HELPER", "launcher", "runfile")
load(":providers.bzl", "TfMirrorInfo")

visibility(["//tf/..."])

def _providers_install_impl(ctx):
    args = ["install", "--tool", ctx.attr.tool]
    files = []
    for package in ctx.attr._mirror[TfMirrorInfo].packages:
        args += ["--package", {"runfile": runfile(package.stamp)}]
        files += package.files.to_list()
    return launcher(ctx, ctx.file._helper, {"args": args} | CONFIG.names, files)

providers_install = rule(
    implementation = _providers_install_impl,
    attrs = {
        "tool": attr.string(doc = "`terraform` or `tofu`, whose configuration may name the cache."),
        "_helper": HOST_HELPER,
        "_mirror": attr.label(default = Label("@tf_toolchains//:mirror"), providers = [TfMirrorInfo]),
    },
    doc = "Fills a plugin cache; see `tf_providers_install` in //tf:defs.bzl.",
    executable = True,
)
