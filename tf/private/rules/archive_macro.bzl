"""The `tf_module_archive` macro."""

load("@tf_toolchains//:config.bzl", "CONFIG")
load(":archive.bzl", _tf_module_archive = "tf_module_archive")

visibility(["//tf/..."])

def tf_module_archive(name, module, out = None, strip_prefix = "", **kwargs):
    """Packs a module, its `data` and the local modules that it calls into a reproducible archive, for use as a module `source`.

    Files keep their paths in the repository. For example, the `source` for `//infra/app` ends with `.tar.gz//infra/app`. The manual
    explains [which files are packed](tests.md).

    Args:
        name: name of the target.
        module: the `tf_module` to pack.
        out: the archive's name, which must end with `.tar.gz` or `.zip`. Defaults to `<name>.tar.gz`.
        strip_prefix: the directory that becomes the top of the archive, relative to the repository. It must contain all the files.
        **kwargs: common attributes, such as `visibility`.
    """
    out = out or name + ".tar.gz"
    if not out.endswith((".tar.gz", ".zip")):
        fail("{}: out is {}. It must end with .tar.gz or .zip.".format(name, repr(out)))
    _tf_module_archive(name = name, module = module, out = out, strip_prefix = strip_prefix, tool = CONFIG.tool, **kwargs)
