"""Reads where providers come from: the tags `tf.source` and `tf.host`."""

visibility(["//tf/..."])

_SOURCE_KINDS = ["direct", "filesystem_mirror", "network_mirror", "oci_mirror"]

_NO_KIND = """tf.source sets {found}. Each tag takes exactly one of these; tags are tried in order:
    tf.source(network_mirror = "https://mirror.example.com/providers/")
    tf.source(filesystem_mirror = "//third_party/providers:BUILD.bazel")
    tf.source(oci_mirror = "registry.example.com/mirror/${{namespace}}/${{type}}")
    tf.source(direct = True)"""

def workspace_path(label):
    """Finds a file's path below the workspace, and fails if the file is elsewhere.

    Args:
        label: the label of the file.

    Returns:
        The path, with slashes.
    """
    if not str(label).removeprefix("@@").startswith("//"):
        fail("{} is in an external repository. Files for tf.download and tf.source must be in the main repository.".format(label))
    return path_in_module(label)

def path_in_module(label):
    """The path of a file below the top of its Bazel module."""
    return str(label).partition("//")[2].replace(":", "/").removeprefix("/")

def _source(module_ctx, tag):
    """Converts a `tf.source` tag to an element of a request's `sources`. Fails unless it sets exactly one valid installation method."""
    kinds = [kind for kind in _SOURCE_KINDS if getattr(tag, kind)]
    if len(kinds) != 1:
        fail(_NO_KIND.format(found = " and ".join(kinds) or "no installation method"))
    if tag.network_mirror and not tag.network_mirror.startswith("https://"):
        fail('tf.source(network_mirror = "{}"): the URL must begin with https://.'.format(tag.network_mirror))
    path = ""
    if tag.filesystem_mirror:
        path = workspace_path(tag.filesystem_mirror)
        if not module_ctx.path(tag.filesystem_mirror).is_dir:
            path = path.rpartition("/")[0] or "."
    members = {
        "exclude": tag.exclude,
        "include": tag.include,
        "kind": kinds[0],
        "path": path,
        "repository_template": tag.oci_mirror,
        "url": tag.network_mirror,
    }
    return {name: value for name, value in members.items() if value}

def read_installation(module_ctx):
    """Reads the tags `tf.source` and `tf.host`.

    Args:
        module_ctx: the context of the extension.

    Returns:
        A dict with `sources` and `hosts`, as the helper's request has them.
    """
    sources, hosts = [], {}
    for module in module_ctx.modules:
        if not module.is_root and (module.tags.source or module.tags.host):
            fail('module "{}" has a tf.source or tf.host tag. Only the root module may have one.'.format(module.name))
        sources += [_source(module_ctx, tag) for tag in module.tags.source]
        for tag in module.tags.host:
            if hosts.setdefault(tag.host, tag.providers) != tag.providers:
                fail('two tf.host tags are for "{}". Keep one of them.'.format(tag.host))
    return {"hosts": {host: {"providers.v1": url} for host, url in hosts.items()}, "sources": sources}
