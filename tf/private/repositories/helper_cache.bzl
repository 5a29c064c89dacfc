"""Keeps a compiled helper in Bazel's repository cache, under the checksum that `tfmirror.cached` records.

tools/installer computes the same digest and stamp when it records the checksums.
"""

load("//tf/private:netrc.bzl", "netrc_auth")
load(":package_repo.bzl", "file_urls")

visibility(["//tf/..."])

# The directories that the helper is compiled from.
SOURCES = ["tools/internal", "tools/tfmirror"]

# Starlark has neither recursion nor `while`.
_MAX_DEPTH = 32

def _is_compiled(name):
    return name.endswith((".asc", ".go")) and not name.endswith("_test.go")

def _source_names(root):
    """The files that decide what the helper does, as sorted paths below `root`."""
    names = ["go.mod", "go.sum"]
    directories = SOURCES
    for _ in range(_MAX_DEPTH):
        entries = [
            (directory + "/" + entry.basename, entry.is_dir)
            for directory in directories
            for entry in root.get_child(directory).readdir(watch = "no")
            if entry.basename != "testdata" and not entry.basename.startswith((".", "_"))
        ]
        names += [name for name, is_dir in entries if not is_dir and _is_compiled(name)]
        directories = [name for name, is_dir in entries if is_dir]
    return sorted(names)

def has_sources(repository_ctx, root, digest):
    """Whether the helper's sources have a digest.

    Args:
        repository_ctx: the context of the repository.
        root: the path of this module.
        digest: the SHA-256 of the names and contents of the sources.

    Returns:
        A bool.
    """
    text = "".join(["{}\0{}\0".format(name, repository_ctx.read(root.get_child(name), watch = "no")) for name in _source_names(root)])

    # Only the downloader computes SHA-256. The cache comes first, because --repository_disable_download also forbids file URLs.
    if repository_ctx.download(url = [], output = "scratch/recorded", sha256 = digest, allow_fail = True).success:
        return repository_ctx.read("scratch/recorded", watch = "no") == text
    repository_ctx.file("scratch/sources", text, executable = False, legacy_utf8 = False)
    result = repository_ctx.download(url = file_urls(repository_ctx.path("scratch/sources")), output = "scratch/copy", allow_fail = True)
    return result.success and result.sha256 == digest

def _stamp(attr):
    """The Go build ID of a recorded helper."""
    return "tfmirror/{}/{}".format(attr.sources, attr.platform)

def stamp_flags(attr):
    """The linker's flags for a helper whose sources have the recorded digest. Only such a helper evaluates MODULE.bazel itself."""
    return "-s -w -X main.sources={} -buildid={}".format(attr.sources, _stamp(attr))

def restore(repository_ctx, program):
    """Takes the recorded helper from the repository cache, a distdir or its URL. Bazel verifies the checksum.

    Args:
        repository_ctx: the context of the repository.
        program: the name of the file to write.

    Returns:
        Whether the file is the recorded helper.
    """
    attr = repository_ctx.attr
    urls = [attr.url] if attr.url else []
    auth = netrc_auth(repository_ctx, urls) if urls else {}
    result = repository_ctx.download(url = urls, output = program, sha256 = attr.sha256, executable = True, allow_fail = True, auth = auth)

    # After a bad merge of MODULE.bazel, the checksum can be that of an older helper, which the cache still has.
    if result.success and _stamp(attr) in repository_ctx.read(program, watch = "no"):
        return True
    repository_ctx.delete(program)
    return False

def store(repository_ctx, program):
    """Adds a compiled helper to the repository cache if it has the recorded checksum.

    Args:
        repository_ctx: the context of the repository.
        program: the name of the file.

    Returns:
        Whether the file is the recorded helper.
    """
    urls = file_urls(repository_ctx.path(program))
    result = repository_ctx.download(url = urls, output = "scratch/stored", sha256 = repository_ctx.attr.sha256, allow_fail = True)

    # A download also succeeds if the cache has another file with that checksum.
    return result.success and repository_ctx.read("scratch/stored", watch = "no") == repository_ctx.read(program, watch = "no")
