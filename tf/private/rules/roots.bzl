"""The rule behind //tf:roots."""

load(":configuration.bzl", "CONFIGURATION_ATTRS", "describe_configuration")
load(":fast_plans.bzl", "FAST_PLANS", "FastPlansInfo")
load(":launcher.bzl", "HOST_HELPER", "launcher", "runfile")
load(":version.bzl", "VersionInfo")

visibility(["//tf/..."])

def _roots_impl(ctx):
    args = ["roots", "--workspace", {"workspace": "."}]
    args += ["--manifest", {"runfile": runfile(ctx.file._manifest)}, "--modules", {"runfile": runfile(ctx.file._modules)}]

    # The build of the roots does not see the flags of `bazel run`. It repeats ours, which concern every root, and checks the others.
    flags = ["--{}={}".format(ctx.attr._fast_plans.label, ctx.attr._fast_plans[FastPlansInfo].enabled)]
    if ctx.attr._version[VersionInfo].version:
        flags.append("--{}={}".format(ctx.attr._version.label, ctx.attr._version[VersionInfo].version))
    own = describe_configuration(ctx, {"flags": flags, "probe": str(Label(":probe"))})
    args += ["--configuration", {"runfile": runfile(own.description)}, "--status", {"runfile": runfile(own.status)}]
    return launcher(ctx, ctx.file._helper, {"args": args}, [ctx.file._manifest, ctx.file._modules, own.description, own.status])

roots = rule(
    implementation = _roots_impl,
    attrs = CONFIGURATION_ATTRS | {
        "_fast_plans": FAST_PLANS,
        "_helper": HOST_HELPER,
        "_manifest": attr.label(allow_single_file = True, default = Label("@tf_toolchains//:manifest.json")),
        "_modules": attr.label(allow_single_file = True, default = Label("@tf_toolchains//:modules.json")),
        "_version": attr.label(default = Label("//tf:version")),
    },
    doc = "Lists, plans and applies many root modules. It queries Bazel for them, so it depends on no root and no provider.",
    executable = True,
    fragments = ["platform"],
)
