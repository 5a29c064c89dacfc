"""What repository rules return."""

visibility(["//tf/..."])

def repo_metadata(repository_ctx, reproducible = True):
    """Whether the repository is the same on each machine. Before 8.3 Bazel does not ask. Since 9.3 it can demand it."""
    if hasattr(repository_ctx, "repo_metadata"):
        return repository_ctx.repo_metadata(reproducible = reproducible)
    return None
