"""Completes the recorded facts through the helper, in the same way for providers, tools and modules."""

load("//tf/private:facts.bzl", "EXTENSION_ID", "member")
load("//tf/private:say.bzl", "say")

visibility(["//tf/..."])

# The extension cannot tell which command runs it. That is usually the lock target, so this text advises no command.
# Nor can it tell whether Bazel will write the file, which --lockfile_mode=off prevents.
_RESOLVING = "MODULE.bazel.lock does not record {names} yet. Querying the registries. If the file changes, commit it."

_RETRYING = "{names} failed to resolve earlier. Retrying."

def and_more(names):
    """Joins the first three names with commas, and counts the rest: "a, b, c and 2 more"."""
    return ", ".join(names[:3]) + (" and {} more".format(len(names) - 3) if len(names) > 3 else "")

def history_arguments(module_ctx, root):
    """Returns the helper's flags for finding earlier signers and a merged branch's selections in Git. Empty on a Bazel without facts."""
    return ["--lockfile", root + "/MODULE.bazel.lock", "--extension", EXTENSION_ID] if hasattr(module_ctx, "facts") else []

def _announce(module_ctx, missing, recorded, kind):
    """Prints which `missing` entries are about to be resolved for the first time, and which are retried after a failure."""

    # New tools are omitted, as the lock target reports them. Its report lacks the other entries, which Bazel records before it starts.
    new = [name for key, name in missing.items() if key not in recorded and kind != "tools"]
    failed = [name for key, name in missing.items() if key in recorded]
    texts = [text.format(names = and_more(names)) for text, names in [(_RESOLVING, new), (_RETRYING, failed)] if names]
    if texts:
        say(module_ctx, "\n".join(texts))

def _kind(key):
    """Returns what a fact's key is about: "providers", "modules", "tools", or "stacks" (former facts that only the lock target removes)."""
    subject = key.removeprefix("retry/").removeprefix("resolve/").partition("/")[0]
    return {"module": "modules", "stack": "stacks", "tool": "tools"}.get(subject, "providers")

# If the answer is `incomplete`, every fact stays except the `retry/` marks.
def _survives(key, answered, incomplete):
    """Returns whether a recorded fact stays although the helper did not return it: signers and the hashes of `answered` versions do."""
    if key.startswith("retry/"):
        return False

    # After a failure or a merge conflict nothing is pruned: an entry may need its facts once the cause is gone.
    return incomplete or key.startswith("signer/") or key.startswith("hash/") and key.replace("hash/", "verified/", 1) in answered

def update_facts(module_ctx, config, recorded, kind, entries, missing, ask):
    """Sends the helper one request, and merges its response into the facts.

    Args:
        module_ctx: the context of the extension.
        config: as `read_config` returns it.
        recorded: all recorded facts.
        kind: `providers`, `tools` or `modules`. Facts of other kinds stay as they are.
        entries: all entries of that kind, as a request has them.
        missing: names of the entries that the facts do not answer, by their `retry/` keys.
        ask: a function that takes the request, and returns the response and the `retry/` keys of what failed.

    Returns:
        The response, and all facts that the lockfile is to have.
    """
    if not config.is_first_lock:  # the first run of the lock target records everything, and says what to commit
        _announce(module_ctx, missing, recorded, kind)
    own = {key: value for key, value in recorded.items() if _kind(key) == kind}
    response, failed = ask(config.request | {"facts": own, "providers": []} | {kind: entries})
    incomplete = failed or config.conflicts
    kept = {key: value for key, value in recorded.items() if key not in own or _survives(key, response["facts"], incomplete)}

    # Bazel caches an evaluation even if entries failed. A mark that changes each time makes the next command retry.
    marks = {key: {"turn": 0 if member(recorded.get(key), "turn", 1) else 1} for key in failed}
    return response, kept | response["facts"] | marks
