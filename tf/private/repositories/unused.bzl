"""Keeps a package that no directory uses from failing a command.

mirror_json keeps a replaced version for a rollback or an open pull request, and its publisher may delete it at any time. Only the
directories' versions files say which lines those are. Finding all of them is slow, so that waits until a download has failed.
"""

load("//tf/private:run_helper.bzl", "helper_path", "missing_helper")
load("//tf/private:say.bzl", "say")
load(":unavailable.bzl", "finish_unavailable")

visibility(["//tf/..."])

LOCKED_FOR_ATTR = attr.string(doc = "`terraform` or `tofu` if only generated lines of mirror_json want the package, and otherwise empty.")

_LEFT_OUT = "WARNING: {} is unavailable. No directory uses it, so the mirror omits it."

def _is_unused(repository_ctx, name):
    tool = repository_ctx.attr.locked_for
    if not tool or missing_helper(repository_ctx):
        return False
    command = [helper_path(repository_ctx), "is-unused", "--tool", tool, "--", repository_ctx.workspace_root, name]
    return repository_ctx.execute(command).return_code == 0

def omit_or_fail(repository_ctx, name, error, targets):
    """Ends a repository whose package is unavailable. The next command tries again, because a directory may use the package by then.

    Args:
        repository_ctx: the context of the repository, which has the attribute `locked_for`.
        name: `source/version`, or the name of a package outside registries.
        error: what fails the repository if a directory uses the package, and otherwise only the targets that name it.
        targets: the names of the repository's public targets.

    Returns:
        The metadata of the repository.
    """
    if not _is_unused(repository_ctx, name):
        fail(error)
    say(repository_ctx, _LEFT_OUT.format(name))
    return finish_unavailable(repository_ctx, error, targets, omits = name)
