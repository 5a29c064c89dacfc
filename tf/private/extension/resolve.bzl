"""Asks the helper, `tfmirror`, for what the lockfile does not record about providers."""

load("//tf/private:facts.bzl", "EXTENSION_ID", "retry_key")
load("//tf/private:run_helper.bzl", "ask_helper")

visibility(["//tf/..."])

_ASKING = """MODULE.bazel.lock does not record {} yet. The registries are asked now.
Commit the file afterwards. With --lockfile_mode=error Bazel refuses to change it."""

_ASKING_AGAIN = """{} could not be had before. The registries are asked again.
Until that succeeds, or the entry is repaired or removed, --lockfile_mode=error fails."""

def provider_json(entry, **more):
    """An entry as a request has it. `more` are further members."""
    members = {"source": entry.source, "version": entry.constraint} | more
    return {name: value for name, value in members.items() if value != None}

def and_more(names):
    """A few names, and how many there are besides."""
    return ", ".join(names[:3]) + (" and {} more".format(len(names) - 3) if len(names) > 3 else "")

def print_asking(missing, recorded):
    """Says what the helper is asked about, and what that means for CI.

    Args:
        missing: names of what is not recorded, by the keys of the marks that they get if they fail.
        recorded: all recorded facts.
    """
    new = [name for key, name in missing.items() if key not in recorded]
    failed = [name for key, name in missing.items() if key in recorded]
    texts = [text.format(and_more(names)) for text, names in [(_ASKING, new), (_ASKING_AGAIN, failed)] if names]
    print("\n".join(texts))  # buildifier: disable=print

def resolve(module_ctx, config, root, recorded, missing):
    """Runs `tfmirror resolve`. Fails only if the helper itself does: what a registry does is in the answer.

    Args:
        module_ctx: the context of the extension.
        config: as `read_config` returns it.
        root: the path of the workspace.
        recorded: all recorded facts, None on a Bazel without facts.
        missing: the entries that they do not answer.

    Returns:
        A struct of `facts`, `warnings` and `failures`: for each entry of the configuration a struct of
        `error` (text, None if the entry did not fail), `kind` (of that error) and `packages` (texts by platform,
        for platforms that failed alone).
    """
    print_asking({retry_key(entry): entry.text for entry in missing}, recorded or {})
    request = config.request | {
        "facts": recorded or {},
        "providers": [provider_json(entry) for entry in config.entries],
    }
    for path in request.get("provider_locks", []):
        module_ctx.watch("{}/{}".format(root, path))
    module_ctx.report_progress("Resolving {} provider entries".format(len(config.entries)))
    arguments = []
    if recorded != None:
        # From these the helper finds signers that only git remembers.
        arguments = ["--lockfile", root + "/MODULE.bazel.lock", "--extension", EXTENSION_ID]
    response = ask_helper(module_ctx, root, "resolve", request, arguments)
    return struct(
        facts = response["facts"],
        failures = [
            struct(
                error = provider["error"]["message"] if provider["error"] else None,
                kind = provider["error"]["kind"] if provider["error"] else None,
                packages = {
                    platform: failure["error"]["message"]
                    for platform, failure in provider["packages"].items()
                },
            )
            for provider in response["providers"]
        ],
        warnings = response["warnings"],
    )
