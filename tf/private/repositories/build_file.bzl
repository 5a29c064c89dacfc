"""Parts of a generated BUILD file."""

visibility(["//tf/..."])

# Bazel's names for the parts of a platform.
_OS = {
    "darwin": "macos",
    "freebsd": "freebsd",
    "linux": "linux",
    "netbsd": "netbsd",
    "openbsd": "openbsd",
    "windows": "windows",
}
_CPU = {
    "386": "x86_32",
    "amd64": "x86_64",
    "arm": "arm",
    "arm64": "aarch64",
    "ppc64le": "ppc64le",
    "riscv64": "riscv64",
    "s390x": "s390x",
}

# For targets that cannot be built: a build of all targets leaves them out.
MANUAL = ["manual"]

def version_name(version):
    """A constraint as a part of a target's name. No two constraints have the same."""
    return "".join([c if c.isalnum() or c in ".-" else "_%x" % hash(c) for c in version.elems()]) or "default"

def constraint_values(platform):
    """Bazel's names for a platform.

    Args:
        platform: such as `linux_amd64`.

    Returns:
        Labels of constraint values. None if Bazel has no name for it: `select` cannot choose for it then.
    """
    os, _, arch = platform.partition("_")
    if os not in _OS or arch not in _CPU:
        return None
    return [str(Label("@platforms//os:" + _OS[os])), str(Label("@platforms//cpu:" + _CPU[arch]))]

def target_text(rule, **attributes):
    """A target as text. An attribute that is None or empty is left out."""
    return "\n".join([rule + "("] + [
        "    {} = {},".format(name, value if name in ("actual", "further_programs") else repr(value))
        for name, value in attributes.items()
        if value
    ] + [")"])

_NO_MATCH = """@{} has no {} for this target platform. It has: {}.
Add yours to platforms in tf.download, which must then list these too, or build a target that names its platform,
such as @{}//:{}."""

def no_match(hub, what, platforms, example):
    """What to say when somebody builds for another platform.

    Args:
        hub: the hub's name in the workspace.
        what: is missing.
        platforms: for which it is there.
        example: a target for the first of them.

    Returns:
        Text.
    """
    return _NO_MATCH.format(hub, what, ", ".join(platforms), hub, example)

def by_platform(name, targets, otherwise, tags = None):
    """An alias of what is there for the target platform.

    Args:
        name: of the alias.
        targets: labels by platform.
        otherwise: what to say for other platforms.
        tags: of the alias.

    Returns:
        Text.
    """
    branches = {":is_" + platform: target for platform, target in targets.items() if constraint_values(platform)}
    if not branches:
        # An empty select would be an error of the whole package.
        return target_text("tf_mirror", name = name, missing = [otherwise], tags = tags)
    actual = "select({}, no_match_error = {})".format(repr(branches), repr(otherwise))
    return target_text("alias", name = name, actual = actual, tags = tags)

def toolchain(name, type, target, platform = None, version = None):
    """Offers a target to the rules. Bazel tries toolchains in the order of their names.

    Args:
        name: of the toolchain.
        type: name of its type in //tf.
        target: what to offer.
        platform: the only one that it is for, or None.
        version: the only value of the flag //tf:version that it is for, or None.

    Returns:
        A list of texts. It is empty for a platform that Bazel has no name for.
    """
    values = constraint_values(platform) if platform else None
    if platform and not values:
        return []
    return [target_text(
        "toolchain",
        name = name,
        target_compatible_with = values,
        target_settings = None if version == None else [":is_version_" + version_name(version)],
        toolchain = target,
        toolchain_type = str(Label("//tf:" + type)),
    )]
