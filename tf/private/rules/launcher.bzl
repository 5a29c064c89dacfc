"""Targets that start the helper. There is no script, so they are the same on Windows.

The executable of such a target is a link to the helper. What the helper is to do is in `<name>.params.json` beside
it, which it finds by the name that it is started by:

    {"args": ["lock", "--manifest", {"runfile": "<path below the root of the runfiles>"}, {"workspace": "<path>"}]}
    {"run": {"command": "validate", …}}          for `tfmirror run`; tools/internal/targets/run/check describes the members
"""

load(":files.bzl", "without_versions")

visibility(["//tf/..."])

# The helper of the machine that Bazel runs on, whatever the target platform is.
HOST_HELPER = attr.label(allow_single_file = True, default = Label("@tfmirror_host//:executable"))

# The helper of the target platform, as `tfmirror`. A test may run on another machine than Bazel.
HELPER_TOOLCHAIN = Label("//tf:helper_toolchain_type")

def launcher(ctx, helper, params, files, runfiles = None, name = None):
    """Declares the executable of a target.

    Args:
        ctx: the context of the rule.
        helper: the helper for the machine on which the target will run.
        params: what `<name>.params.json` holds, as a dict.
        files: a list of what the target needs besides.
        runfiles: more runfiles, if any.
        name: of the executable, if not that of the target.

    Returns:
        DefaultInfo.
    """
    name = (name or ctx.label.name) + (".exe" if helper.extension == "exe" else "")  # it may have slashes
    executable = ctx.actions.declare_file(name)
    file = ctx.actions.declare_file(name + ".params.json")
    ctx.actions.symlink(output = executable, target_file = helper, is_executable = True)
    ctx.actions.write(file, json.encode_indent(params, indent = "  ") + "\n")

    # Links of this package, and nothing of other repositories: their names would be an input of tests too, so that a
    # new provider would run all tests again.
    own = ctx.runfiles([executable, file] + files)
    return DefaultInfo(
        executable = executable,
        files = depset([executable, file]),
        runfiles = own.merge(runfiles) if runfiles else own,
    )

def runfile(file):
    """The path of a file below the root of the runfiles."""

    # Files of other repositories begin with "../".
    path = file.short_path
    return path.removeprefix("../") if path.startswith("../") else "_main/" + path

def executable_of(ctx, attribute, target):
    """The file to run for a target.

    Args:
        ctx: the context of the rule.
        attribute: the name of the attribute that has the target, for the error.
        target: an executable target, or one with a single file.

    Returns:
        A File.
    """
    info = target[DefaultInfo]
    if info.files_to_run.executable:
        return info.files_to_run.executable
    files = without_versions(info.files.to_list())
    if len(files) != 1:
        fail("{} of {}: {} has {} files. It must have one file or be executable.".format(attribute, ctx.label, target.label, len(files)))
    return files[0]
