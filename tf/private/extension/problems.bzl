"""Describes the failures of provider entries for people."""

load("//tf/private:advice.bzl", "hub_name")
load(":update.bzl", "and_more")

visibility(["//tf/..."])

def in_context(entry, text):
    """Returns an error's text, prefixed with the provider entry unless it names that source, and followed by what requires the entry."""
    wanted_by = " (wanted by {})".format("; ".join(entry.wanted_by)) if entry.wanted_by else ""
    return (text if entry.source in text else "{}: {}".format(entry.text, text)) + wanted_by

def summary(problems):
    """Returns one message for each distinct problem. Its first line names the further entries that have the same problem.

    Args:
        problems: triples of an entry, a platform and a text.

    Returns:
        Texts.
    """
    groups = {}
    for entry, platform, text in problems:
        reason = text
        for name in ["{}:{}".format(entry.source, entry.constraint), entry.source, platform]:
            reason = reason.replace(name, "") if name else reason
        first, others = groups.setdefault(reason, (in_context(entry, text), {}))
        if entry.text not in first and entry.source not in first:
            others[entry.text] = None
    texts = []
    for first, others in groups.values():
        line, separator, more = first.partition("\n")
        also = " (also {})".format(and_more(others.keys())) if others else ""
        colon = ":" if also and line.endswith(":") else ""  # what follows it is on the next line
        texts.append(line.removesuffix(colon) + also + colon + separator + more)
    return texts

def short_warnings(config, problems):
    """Returns the first line or two of each message of `summary`. If that omits anything, the command for the full errors follows.

    Args:
        config: as `read_config` returns it.
        problems: as `summary` takes them.

    Returns:
        Texts.
    """
    texts = summary(problems)
    short = []
    for text in texts:
        lines = text.split("\n")
        short.append("\n".join(lines[:2 if lines[0].endswith(":") else 1]))
    if short != texts:
        platforms = {platform: None for _, platform, _ in problems}
        concerns_all = "" in platforms or len(platforms) == len(config.platforms)
        short[-1] += "\nFor the full error, run: bazel build @{}//:mirror{}".format(
            hub_name(config.request),
            "" if concerns_all else "_" + platforms.keys()[0],
        )
    return short
