"""Completes a repository that lacks the helper or its package, and leaves the failure to the targets that need its files."""

load("//tf/private:run_helper.bzl", "WHY_MISSING")
load(":repo_metadata.bzl", "repo_metadata")

visibility(["//tf/..."])

_BUILD = """load("{rules}", "unavailable_file")
{more}
[unavailable_file(
    name = name,
    omits = {omits},
    visibility = ["//visibility:public"],
    why = "{why}",
) for name in {names}]
"""

def finish_unavailable(repository_ctx, problem, names, more = "", omits = ""):
    """Declares targets that fail when they are built.

    Args:
        repository_ctx: the context of the repository.
        problem: the error message.
        names: of the targets, each of which stands for one file.
        more: other statements of the BUILD file.
        omits: the name of a package that mirrors are to do without.

    Returns:
        The metadata of the repository.
    """
    rules = Label("//tf/private/rules:unavailable.bzl")
    build = _BUILD.format(more = more, names = repr(names), omits = repr(omits), rules = rules, why = WHY_MISSING)
    for name, text in {"BUILD.bazel": build, WHY_MISSING: problem}.items():
        repository_ctx.file(name, text, executable = False, legacy_utf8 = False)

    # Go may be installed or the network back by the next command. Each command writes its process ID to this file of the output base.
    repository_ctx.watch(repository_ctx.path(".").dirname.dirname.get_child("lock"))
    return repo_metadata(repository_ctx, reproducible = False)
