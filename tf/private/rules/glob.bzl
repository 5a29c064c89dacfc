"""The files of a package that a `fileset` matches: `tf_glob` in //tf:defs.bzl."""

load(":files.bzl", "matching_files")

visibility(["//tf/..."])

GlobInfo = provider(
    doc = "Marks files that nobody has listed, so that Git may ignore some of them.",
    fields = {"patterns": "list of struct: `package` and `pattern`, if the files are in the checkout."},
)

def _tf_glob_impl(ctx):
    patterns = [struct(package = ctx.label.package, pattern = pattern) for pattern in ctx.attr.include]
    return [
        DefaultInfo(files = depset([file for file in ctx.files.srcs if file.is_source])),
        GlobInfo(patterns = [] if ctx.label.repo_name else patterns),
    ]

tf_glob_files = rule(
    implementation = _tf_glob_impl,
    attrs = {
        "include": attr.string_list(doc = "The patterns."),
        "srcs": attr.label_list(allow_files = True, doc = "What they match."),
    },
    doc = "Files that patterns match; see `tf_glob` in //tf:defs.bzl.",
)

def tf_glob(name, include, **kwargs):
    """Selects files for the `data` of a `tf_module`. `//:sync` writes one in each package that a `fileset` call reads.

    Unlike Bazel's `glob`, it matches hidden files as `fileset` does. It skips state, plans, common secret files, and names that are not
    valid labels.

    It can match files that Git ignores. Tests that use it therefore run without remote execution or a remote cache, and `tf_module_archive`
    asks Git which files to omit. A staged root module reads the matching files from your checkout, including those in other packages.

    Args:
        name: name of the target. `tf_glob` and names that begin with `tf_glob.` are reserved for `//:sync`.
        include: patterns of files in the package, with the wildcards `*` and `**`. A pattern may match nothing.
        **kwargs: common attributes, such as `visibility`.
    """
    for pattern in include:
        if any([character in pattern for character in "?[]{}\\".elems()]):
            fail("{}: invalid pattern {} in include. The only wildcards are * and **.".format(name, repr(pattern)))

    # A file named like a target of the package resolves to that target, which may depend on this one.
    files = [file for file in matching_files(include) if file != name and not native.existing_rule(file)]
    tf_glob_files(name = name, include = include, srcs = files, **kwargs)
