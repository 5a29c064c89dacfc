"""Gives each file of a root module its own path in the runfiles.

Builds of one target for two platforms have the same runfiles path, and Bazel silently keeps one of them. Here the first file
that asks for a path gets it, and the others get links below `<root>.files`.
"""

load(":launcher.bzl", "runfile")

visibility(["//tf/..."])

def new_layout(ctx):
    """An empty layout, which the other functions fill."""
    return struct(ctx = ctx, links = {}, owners = {})

def claim(layout, files):
    """Gives paths to files, unless one of the paths belongs to another file.

    Args:
        layout: from `new_layout`.
        files: dict of File, by runfiles path.

    Returns:
        Whether the files have these paths now.
    """
    if any([layout.owners.get(path, file) != file for path, file in files.items()]):
        return False
    layout.owners.update(files)
    return True

def link(layout, file, name):
    """A stand-in for a file, whose runfiles path no other file of any root has.

    Args:
        layout: from `new_layout`.
        file: the File.
        name: a relative path that is unique within the root, and ends with the file's base name.

    Returns:
        A File.
    """
    if file.is_source:  # it is the same in every configuration
        return file
    if file not in layout.links:
        actions = layout.ctx.actions
        declare = actions.declare_directory if file.is_directory else actions.declare_file
        layout.links[file] = declare("{}.files/{}".format(layout.ctx.label.name, name))
        actions.symlink(output = layout.links[file], target_file = file)
    return layout.links[file]

def place(layout, file, name):
    """The file itself if its runfiles path is free, and otherwise its `link`."""
    return file if claim(layout, {runfile(file): file}) else link(layout, file, name)

def place_list(layout, files, directory, how = place):
    """Applies `place` or `link` to files, whose names get a directory and their index."""
    return [how(layout, file, "{}/{}/{}".format(directory, i, file.basename)) for i, file in enumerate(files)]

def directory_for(label):
    """A relative path that is unique to a label."""
    return "/".join([part for part in [label.repo_name, label.package, label.name] if part])
