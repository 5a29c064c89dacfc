"""Lays the record of `mirror_json` over the facts, as tools/internal/format/fact/record.go does for the helper.

The record has the version of each range, and the shared commit of each Git ref that may move, by the keys of their facts. So a restored or
deleted MODULE.bazel.lock changes neither: what it lacks is fetched like any other missing fact.
"""

load("//tf/private:facts.bzl", "member", "resolve_key")

visibility(["//tf/..."])

_PACKAGE = "module/package/"

# The extension cannot tell which command runs it, nor which directories have the version. The lock target can.
_OVERRULED = """MODULE.bazel.lock has {stored} for "{key}", but {file} has {recorded}, which takes precedence.
If an earlier release of rules_tf_mirror has made that change on purpose, repeat that upgrade."""

def decision_member(key):
    """Returns which member has the decision in the fact or record element of a key: "commit" for a module's package, else "version"."""
    return "commit" if key.startswith(_PACKAGE) else "version"

def _decision(facts, key):
    """Returns the version or commit in the fact of a key, or an empty text."""
    return member(facts.get(key), decision_member(key), "")

def with_record(facts, record, keys):
    """Returns a copy of the facts in which the record's versions and commits replace those of some keys.

    Args:
        facts: the facts that MODULE.bazel.lock records.
        record: versions and commits, by the keys of their facts.
        keys: the keys to take from the record. Keys that it lacks are skipped.

    Returns:
        New facts. A package with another commit has only the recorded commit, which the helper then fetches, and no calls.
    """
    keys = [key for key in keys if not key.startswith(_PACKAGE) or key.startswith(_PACKAGE + "git::")]  # an archive has no commit
    changed = {key: {decision_member(key): record[key]} for key in keys if key in record and _decision(facts, key) != record[key]}
    former_calls = tuple(["module/calls/{}//".format(key.removeprefix(_PACKAGE)) for key in changed if key.startswith(_PACKAGE)])
    return {key: value for key, value in facts.items() if not key.startswith(former_calls)} | changed

def without_unfetched(facts):
    """Returns the facts without the placeholders of `with_record`: module packages that have only a commit, and are not fetched."""
    return {
        key: value
        for key, value in facts.items()
        if not (key.startswith(_PACKAGE) and value == {"commit": _decision(facts, key)})
    }

def selection_keys(config):
    """The keys of the facts that select the versions of the configured providers and tools."""
    return [resolve_key(entry) for entry in config.entries] + [tool_resolve_key(tool) for tool in config.tools]

def tool_resolve_key(tool):
    """Returns the key of the fact that has the version selected for a tool's constraint."""
    return "resolve/tool/{}/{}".format(tool.name, tool.constraint)

def overruled_warnings(config, stored, facts):
    """Returns a warning for each version or commit in MODULE.bazel.lock that the record of `mirror_json` has replaced.

    Args:
        config: as `read_config` returns it.
        stored: the facts of the lockfile.
        facts: the facts that the lockfile is to have.

    Returns:
        A list of texts.
    """
    return [
        _OVERRULED.format(file = config.mirror_json, key = key, recorded = recorded, stored = _decision(stored, key))
        for key, recorded in config.record.items()
        if _decision(stored, key) not in ("", recorded, _decision(facts, key))
    ]
