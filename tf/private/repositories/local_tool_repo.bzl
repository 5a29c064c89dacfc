"""The repository of a tool that is there already, outside of the workspace."""

load(":repo_metadata.bzl", "repo_metadata")

visibility(["//tf/..."])

_NOT_FOUND = """tf.local: {} was not found {}.
Install it, or let Bazel download it: tf.download(version = "1.9.5")."""

def _local_tool_repo_impl(repository_ctx):
    attr = repository_ctx.attr
    if not attr.path:
        # Only for a search: with this dependency, a change of any variable can make Bazel analyze all users of the tool again.
        repository_ctx.getenv("PATH")
    path = repository_ctx.path(attr.path) if attr.path else repository_ctx.which(attr.tool)
    if not path or not path.exists:
        fail(_NOT_FOUND.format(attr.tool, "at " + attr.path if attr.path else "on PATH"))
    repository_ctx.watch(path)
    name = path.basename
    repository_ctx.symlink(path, name)
    repository_ctx.file("BUILD.bazel", """filegroup(
    name = "program",
    srcs = [{}],
    visibility = ["//visibility:public"],
)
""".format(repr(name)), executable = False, legacy_utf8 = False)
    return repo_metadata(repository_ctx, reproducible = False)

local_tool_repo = repository_rule(
    implementation = _local_tool_repo_impl,
    attrs = {
        "path": attr.string(doc = "Absolute path of the program. Without it, PATH is searched."),
        "tool": attr.string(mandatory = True, doc = "`terraform` or `tofu`."),
    },
    doc = "Links a program of this machine.",
    local = True,  # an absolute symlink must not be cached or vendored
)
