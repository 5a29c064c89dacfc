"""Users' own checks: `tf_check` in //tf:defs.bzl."""

load(":launcher.bzl", "executable_of", "runfile")
load(":needs.bzl", "accept_needs", "widen")
load(":providers.bzl", "TfMirrorInfo")

visibility(["//tf/..."])

CheckInfo = provider(
    doc = "A tf_check.",
    fields = {
        "mirror": "TfMirrorInfo: what it needs of the packages that the depending test lists.",
        "params": "dict: a Check of tools/internal/targets/run/usercheck.",
        "runfiles": "The tool and its data.",
    },
)

_PATH_FUNCTIONS = ["execpath", "execpaths", "location", "locations", "rootpath", "rootpaths"]
_NAME_FUNCTIONS = ["rlocationpath", "rlocationpaths"]

def _template(ctx, text):
    """Splits a text into literal parts and runfiles. A check does not run in its runfiles, so the helper makes their paths absolute."""
    targets = {target.label: target for target in ctx.attr.tool + ctx.attr.data}.values()
    pieces = text.split("$(")
    parts = [{"text": pieces[0]}]
    for piece in pieces[1:]:
        call, closed, rest = piece.partition(")")
        function, _, label = call.partition(" ")
        if closed and function in _PATH_FUNCTIONS:
            names = ctx.expand_location("$(rlocationpath{} {})".format("s" if function.endswith("s") else "", label), targets)
            parts += [{"runfiles": names}, {"text": rest}]
        elif closed and function in _NAME_FUNCTIONS:
            parts.append({"text": ctx.expand_location("$({})".format(call), targets) + rest})
        else:
            parts.append({"text": "$(" + piece})
    return [part for part in parts if part != {"text": ""}]

def _tf_check_impl(ctx):
    tool = executable_of(ctx, "tool", ctx.attr.tool[0])
    targets = [target[DefaultInfo] for target in ctx.attr.tool + ctx.attr.data]
    runfiles = ctx.runfiles([tool] + ctx.files.data).merge_all([target.default_runfiles for target in targets])
    return [CheckInfo(
        mirror = ctx.attr._mirror[0][TfMirrorInfo],
        params = {
            "args": [_template(ctx, arg) for arg in ctx.attr.args],
            "env": {name: _template(ctx, value) for name, value in ctx.attr.env.items()},
            "name": ctx.label.name,
            "needs_providers": ctx.attr.needs_providers,
            "tool": runfile(tool),
        },
        runfiles = runfiles,
    )]

tf_check = rule(
    implementation = _tf_check_impl,
    attrs = {
        "args": attr.string_list(doc = "Arguments of the tool."),
        "data": attr.label_list(allow_files = True, cfg = widen, doc = "Files that the tool reads."),
        "env": attr.string_dict(doc = "Environment variables of the tool."),
        "needs_providers": attr.bool(default = True, doc = "Whether the tool needs the module's providers."),
        "tool": attr.label(allow_files = True, cfg = widen, mandatory = True, doc = "What to run."),
        "_mirror": attr.label(cfg = accept_needs, default = Label("//tf/private/rules:mirror")),
    },
    doc = "A command that checks a module or a plan; see `tf_check` in //tf:defs.bzl.",
    provides = [CheckInfo],
)
