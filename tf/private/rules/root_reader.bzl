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

# The tags that tell Bazel how to build. A reader has no other tag of its root, so that a query by tag finds only the root.
_BUILD_TAGS = [
    "block-network",
    "local",
    "no-cache",
    "no-local",
    "no-remote",
    "no-remote-cache",
    "no-remote-cache-upload",
    "no-remote-exec",
    "no-sandbox",
    "requires-network",
]

def reader_tags(root_tags):
    """The tags of the reader of a root that has these."""
    return ["manual"] + [tag for tag in _BUILD_TAGS if tag in (root_tags or [])]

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
