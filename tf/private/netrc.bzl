"""Credentials for Bazel's downloader."""

load("@bazel_tools//tools/build_defs/repo:utils.bzl", "get_auth")

visibility(["//tf/..."])

def netrc_auth(ctx, urls):
    """Bazel's `get_auth`, which by itself reports a wrong encoding as an unexpected, invisible token.

    Args:
        ctx: a repository context.
        urls: the URLs to download.

    Returns:
        The `auth` argument of `download`.
    """
    home = ctx.os.environ.get("USERPROFILE" if ctx.os.name.lower().startswith("windows") else "HOME")
    path = ctx.os.environ.get("NETRC", home and home + "/.netrc")
    head = ctx.read(path, watch = "no")[:4] if path and ctx.path(path).exists else ""

    # A valid file starts with an ASCII keyword, comment or space.
    if "\0" in head or head[:1] > "~":
        encoding = "UTF-16 or UTF-32" if "\0" in head else "UTF-8 with a byte order mark (BOM)"
        fail("{} is encoded as {}, which Bazel cannot read; save it as plain UTF-8".format(path, encoding))
    return get_auth(ctx, urls)
