"""The `tf_module_archive` macro."""

load("@tf_toolchains//:config.bzl", "CONFIG")
load(":archive.bzl", _tf_module_archive = "tf_module_archive")

visibility(["//tf/..."])

def tf_module_archive(name, module, out = None, strip_prefix = "", **kwargs):
    """A reproducible archive of a module, its `data` and the local modules that it calls, for use as a module `source`.

    Files have their paths in the repository, so the source of `//infra/app` ends with `.tar.gz//infra/app`.
    See docs/targets/tests.md.

    Args:
        name: name of the target.
        module: the `tf_module` to pack.
        out: name of the archive, ending with `.tar.gz` or `.zip`. The default is `<name>.tar.gz`.
        strip_prefix: the directory, relative to the repository, that becomes the top of the archive. It must contain all files.
        **kwargs: common attributes, such as `visibility`.
    """
    out = out or name + ".tar.gz"
    if not out.endswith((".tar.gz", ".zip")):
        fail("{}: out is {}. It must end with .tar.gz or .zip.".format(name, repr(out)))
    _tf_module_archive(name = name, module = module, out = out, strip_prefix = strip_prefix, tool = CONFIG.tool, **kwargs)
