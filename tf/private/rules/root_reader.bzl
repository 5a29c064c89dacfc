"""Launchers that only read the state of a root module, so that Bazel need not build what that root deploys."""

load(":launcher.bzl", "HELPER_TOOLCHAIN", "launcher")

visibility(["//tf/..."])

RootInfo = provider(
    doc = "A tf_root_module, as far as reading its state requires.",
    fields = {
        "params": "dict: the parameter file of such a launcher.",
        "runfiles": "The files that it names.",
    },
)

def declare_reader(ctx, root, name = None):
    """Declares a launcher that reads the state of a root.

    Args:
        ctx: the context of a rule that has `HELPER_TOOLCHAIN`.
        root: the tf_root_module.
        name: of the launcher, if not that of the rule.

    Returns:
        DefaultInfo.
    """
    info = root[RootInfo]
    return launcher(ctx, ctx.toolchains[HELPER_TOOLCHAIN].tfmirror, info.params, [], info.runfiles, name)

tf_state_reader = rule(
    implementation = lambda ctx: [declare_reader(ctx, ctx.attr.root)],
    attrs = {"root": attr.label(mandatory = True, providers = [RootInfo], doc = "The root module.")},
    doc = "What //tf:roots builds for an upstream root that is not selected.",
    executable = True,
    toolchains = [HELPER_TOOLCHAIN],
)
