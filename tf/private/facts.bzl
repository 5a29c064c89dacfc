"""Facts: the answers about providers that MODULE.bazel.lock records. tools/internal/format/fact describes their values.

They are read from the text of the lockfile, not from `module_ctx.facts`. A Bazel with another format of the
lockfile hands over no facts, and then every verified hash and every signer would be forgotten.
"""

load(":entries.bzl", "exact_version")
load(":say.bzl", "say")

visibility(["//tf/..."])

# MODULE.bazel.lock names the extension so. Other Bazel releases write another separator, a version behind the
# module's name, or no "@@".
EXTENSION_ID = "{}%tf_repositories".format(Label("//tf:extensions.bzl"))

# Bazel itself forgives such a file. Taking it for one without facts would forget who signed.
_UNREADABLE = """MODULE.bazel.lock is not plain JSON, so its entries cannot be read.
Remove comments and merge conflict markers, and save it as UTF-8 without a byte order mark; or restore it from version control."""

_UNDONE = """WARNING: the last update of MODULE.bazel.lock was undone, as Bazel before 8.8 and 9.3 does on shutdown.
Run this command again, with the same arguments as before: bazel run {}"""

def resolve_key(entry):
    """The fact with the version that was selected for a constraint. Exact entries have none."""
    return "resolve/{}/{}".format(entry.source, entry.constraint or "latest")

def package_key(source, version, platform):
    """The fact with the address and hash of one package."""
    return "package/{}/{}/{}".format(source, version, platform)

def verified_key(source, version):
    """The fact with the verified hashes of a version."""
    return "verified/{}/{}".format(source, version)

def retry_key(entry):
    """The mark of an entry that failed."""
    return "retry/{}/{}".format(entry.source, entry.version or entry.constraint or "latest")

def member(fact, name, default):
    """A member of a recorded value. It is `default` if there is no such member, or one of another type than that.

    People edit and merge the lockfile, so a value may have any shape.
    """
    value = fact.get(name) if type(fact) == "dict" else None
    return value if type(value) == type(default) else default

def _in_output_base(module_ctx, name):
    # The working directory is <output base>/modextwd/<extension>.
    return module_ctx.path(".").dirname.dirname.get_child(name)

def workspace_root(module_ctx):
    """The path of the workspace."""

    # This file says where the workspace is. A label would need a BUILD file in the workspace's root.
    marker = _in_output_base(module_ctx, "DO_NOT_BUILD_HERE")
    file = Label("@@//:MODULE.bazel")
    return module_ctx.read(marker, watch = "no").strip() if marker.exists else str(module_ctx.path(file).dirname)

def _module(repository):
    """The module that a repository is of: releases of Bazel call it `name~`, `name+` and `name~1.2.3`."""
    parts = repository.replace("~", "+").split("+")
    is_name = not any([character in repository for character in "/@:%".elems()])
    return parts[0] + "+" if len(parts) == 2 and is_name else repository

def facts_of_extension(text, extension = EXTENSION_ID):
    """The facts of this extension in a lockfile.

    tools/internal/format/lockfile finds them by the same rules. What only this function took for an id of the extension
    would be believed without being checked by the lock target.

    Args:
        text: the content of the lockfile.
        extension: the id of the extension.

    Returns:
        A dict. Where several ids mean this extension, the one of this Bazel comes first, then those of
        isolated usages, then others.
    """
    lockfile = json.decode(text, default = None) if text.strip() else {}
    if type(lockfile) != "dict":
        fail(_UNREADABLE)
    own_repository, _, own_name = extension.lstrip("@").partition("//")
    by_rank = [{}, {}, {}]
    for id, facts in lockfile.get("facts", {}).items():
        repository, _, rest = id.removeprefix("@").removeprefix("@").partition("//")
        file, _, rest = rest.partition("%")
        name, isolated, _ = rest.partition("%")
        if file.removesuffix("/.") + "%" + name == own_name and _module(repository) == _module(own_repository):
            rank = 2 if repository != own_repository else 1 if isolated else 0
            by_rank[rank] = facts | by_rank[rank]
    found = by_rank[2] | by_rank[1] | by_rank[0]
    return {key: value for key, value in found.items() if value != None}

def _read_lockfile(module_ctx, root):
    lockfile = module_ctx.path(root + "/MODULE.bazel.lock")
    module_ctx.watch(lockfile)
    return module_ctx.read(lockfile, watch = "no") if lockfile.exists else ""

def warn_if_undone(module_ctx, root, lock_target):
    """Warns if Bazel has put back the lockfile that the lock target replaced."""
    notice = _in_output_base(module_ctx, "tfmirror_replaced_lockfile")  # see tools/internal/format/lockfile/server.go
    if notice.exists and module_ctx.read(notice, watch = "no") == _read_lockfile(module_ctx, root):
        say(module_ctx, _UNDONE.format(lock_target))

def read_facts(module_ctx, root):
    """Reads the recorded facts. An edit of the lockfile evaluates the extension again.

    Args:
        module_ctx: the context of the extension.
        root: the path of the workspace.

    Returns:
        A dict.
    """
    return facts_of_extension(_read_lockfile(module_ctx, root))

def selected_version(entry, facts):
    """The version of an entry, None if that is not known. It becomes a part of paths, so no other text will do."""
    version = entry.version or member(facts.get(resolve_key(entry)), "version", "")
    return version if version and exact_version(version) == version else None

def is_recorded(entry, platforms, facts):
    """Whether facts answer everything about an entry, so that nobody has to be asked.

    Args:
        entry: the entry.
        platforms: the configured platforms.
        facts: what the lockfile has.

    Returns:
        A bool.
    """
    version = selected_version(entry, facts)
    packages = {platform: facts.get(package_key(entry.source, version, platform)) for platform in platforms}
    verified = facts.get(verified_key(entry.source, version))
    return None not in packages.values() and verified != None and not _lacks_platform(verified, packages)

def _lacks_platform(verified, packages):
    # Nobody signed a list of all platforms, and two merged branches have each added one. The fact is that of one
    # branch.
    hashes = member(verified, "zh", {})
    return hashes and not member(verified, "signer", "") and any([
        platform not in hashes and not member(package, "unavailable", False)
        for platform, package in packages.items()
    ])
