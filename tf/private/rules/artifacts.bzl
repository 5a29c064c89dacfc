"""What a root module deploys or runs: `tfvars_deps`, `tfvars_contents`, `before_apply`, and the files that `env` names."""

load(":files.bzl", "without_versions")
load(":launcher.bzl", "executable_of", "runfile")
load(":layout.bzl", "claim", "directory_for", "place", "place_list")

visibility(["//tf/..."])

_PATH_FUNCTIONS = [name + plural for name in ["execpath", "location", "rlocationpath", "rootpath"] for plural in ["", "s"]]

_ArgumentsInfo = provider(doc = "The arguments that `bazel run` gives to an executable.", fields = ["args"])

def _arguments_impl(_target, ctx):
    args = []
    data = getattr(ctx.rule.attr, "data", [])
    for text in getattr(ctx.rule.attr, "args", []):
        if "$" in text:  # in this attribute, $(location) is a path in the runfiles
            text = ctx.expand_location(text.replace("$(location", "$(rootpath"), data)
            text = ctx.expand_make_variables("args", text, {})
        args += ctx.tokenize(text)
    return [_ArgumentsInfo(args = args)]

arguments_aspect = aspect(implementation = _arguments_impl, doc = "Reads the attribute `args`, which no provider has.")

def path_calls(env):
    """Finds calls such as `$(rootpath //app:config)`.

    Args:
        env: dict of string.

    Returns:
        A dict with the label of each call, by the call's text.
    """
    calls = {}
    for value in env.values():
        for piece in value.split("$(")[1:]:
            call, closed, _ = piece.partition(")")
            function, _, label = call.partition(" ")
            if closed and function in _PATH_FUNCTIONS:
                calls["$({})".format(call)] = label.strip()
    return calls

def label_text(label):
    """A label as users write it."""
    return str(label).removeprefix("@@") if not label.repo_name else str(label)

def _runfiles_of(target):
    """The runfiles tree of an executable, as files by path."""
    runfiles = target[DefaultInfo].default_runfiles
    if not runfiles:
        return {}
    files = {"_main/" + entry.path: entry.target_file for entry in runfiles.symlinks.to_list()}
    files |= {runfile(file): file for file in runfiles.files.to_list()}
    return files | {entry.path: entry.target_file for entry in runfiles.root_symlinks.to_list()}

def _executable(layout, target, file, artifacts):
    """Places the runfiles of an executable.

    Args:
        layout: of the root.
        target: the executable target.
        file: the file to run, already placed.
        artifacts: dict of the paths to record with a plan, by label. It gets more entries.

    Returns:
        An Executable of tools/internal/targets/run/root/target, and the runfiles that the root needs for it.
    """
    label = label_text(target.label)
    files = _runfiles_of(target)
    own = target[DefaultInfo].default_runfiles or layout.ctx.runfiles()
    is_shared = claim(layout, files)
    if is_shared:
        paths = {path: path for path in files}
        runfiles = own
    else:
        directory = directory_for(target.label) + ".tree/"
        placed = {path: place(layout, other, directory + path) for path, other in files.items()}
        paths = {path: runfile(other) for path, other in placed.items()}
        runfiles = layout.ctx.runfiles(placed.values())
    for path, other in files.items():
        is_downloaded = other.is_source and other.owner.repo_name  # such as a JDK, which may be that of the machine
        if not is_downloaded and not getattr(other, "is_symlink", False):  # a link may dangle, and its target is a runfile too
            owner = label_text(other.owner)
            artifacts.setdefault(label if owner == label else "{} (in the runfiles of {})".format(owner, label), []).append(paths[path])
    params = {
        "empty": [name.removeprefix("../") if name.startswith("../") else "_main/" + name for name in own.empty_filenames.to_list()],
        "is_shared": is_shared,
        "label": label,
        "path": runfile(file),
        "runfiles": paths,
    }
    return params, runfiles

def _files_of(target):
    return without_versions(target[DefaultInfo].files.to_list())

def _file_of(ctx, target):
    """The file whose path is the value of a variable."""
    files = _files_of(target)
    return files[0] if len(files) == 1 else executable_of(ctx, "tfvars_deps", target)

def _place_for(layout, target, file):
    return place(layout, file, "{}/{}".format(directory_for(target.label), file.basename))

def fill(shape, values):
    """Replaces an index, or the indexes in a list or a dict, with their values.

    Args:
        shape: the index, list or dict.
        values: what the indexes refer to.

    Returns:
        A value, list or dict.
    """
    if type(shape) == "list":
        return [values[index] for index in shape]
    if type(shape) == "dict":
        return {key: values[index] for key, index in shape.items()}
    return values[shape]

def place_deps(ctx, layout, artifacts):
    """Places the targets of `tfvars_deps`.

    Args:
        ctx: the context of the root.
        layout: of the root.
        artifacts: dict of the paths to record with a plan, by label. It gets more entries.

    Returns:
        A struct: `paths` in the order of the attribute, the parameters of its `executables`, its `files`, and `runfiles`.
    """

    # Of two files with one path the last keeps it, as it did when Bazel decided. These paths are in users' states.
    files = {target: _place_for(layout, target, _file_of(ctx, target)) for target in reversed(ctx.attr.tfvars_deps.keys())}
    executables, runfiles = [], []
    for target, file in files.items():
        artifacts.setdefault(label_text(target.label), []).append(runfile(file))
        has_runfiles = any([other != _file_of(ctx, target) for other in _runfiles_of(target).values()])
        if target[DefaultInfo].files_to_run.executable and has_runfiles:
            params, needed = _executable(layout, target, file, artifacts)
            executables.append(params)
            runfiles.append(needed)
    return struct(
        executables = executables,
        files = files.values(),
        paths = [runfile(files[target]) for target in ctx.attr.tfvars_deps],
        runfiles = ctx.runfiles(files.values()).merge_all(runfiles),
    )

def place_before_apply(ctx, layout, artifacts):
    """Places the executables of `before_apply`.

    Args:
        ctx: the context of the root.
        layout: of the root.
        artifacts: dict of the paths to record with a plan, by label. It gets more entries.

    Returns:
        Their parameters, and their runfiles.
    """
    executables, runfiles = [], []
    for target in ctx.attr.before_apply:
        executable = target[DefaultInfo].files_to_run.executable
        if not executable:
            fail("before_apply of {}: {} is not executable. Name a target that `bazel run` accepts.".format(ctx.label, target.label))
        file = _place_for(layout, target, executable)
        artifacts.setdefault(label_text(target.label), []).append(runfile(file))
        params, needed = _executable(layout, target, file, artifacts)
        executables.append(params | {
            "args": target[_ArgumentsInfo].args if _ArgumentsInfo in target else [],
            "env": target[RunEnvironmentInfo].environment if RunEnvironmentInfo in target else {},
        })
        runfiles += [needed, ctx.runfiles([file])]
    return executables, ctx.runfiles().merge_all(runfiles)

def add_generated(by_label, originals, placed):
    """Adds the paths of those files that Bazel builds.

    Args:
        by_label: dict of lists of paths. It gets more entries.
        originals: list of File.
        placed: the same files, as the runfiles have them.
    """
    for original, file in zip(originals, placed):
        if not original.is_source:
            by_label.setdefault(label_text(original.owner), []).append(runfile(file))

def place_contents(ctx, layout, included):
    """Places the files of `tfvars_contents`.

    Args:
        ctx: the context of the root.
        layout: of the root.
        included: dict of the paths of generated files whose content is a part of a plan, by label. It gets more entries.

    Returns:
        A dict of File, by variable.
    """
    contents = {}
    for target, names in ctx.attr.tfvars_contents.items():
        files = _files_of(target)
        if len(files) != 1 or files[0].is_directory:
            fail("tfvars_contents of {}: {} must have exactly one file, which is not a directory.".format(ctx.label, target.label))
        file = _place_for(layout, target, files[0])
        add_generated(included, files, [file])
        contents |= {name: file for name in names.split(" ")}
    return contents

def place_env_files(ctx, layout, how, artifacts):
    """Places the files that `env` names.

    Args:
        ctx: the context of the root.
        layout: of the root.
        how: `place` or `link`.
        artifacts: dict of the paths to record with a plan, by label. It gets more entries.

    Returns:
        A dict of lists of File, by the text of each call.
    """
    expansions = {}
    chosen = path_calls(ctx.attr.env)
    for target, calls in ctx.attr.env_files.items():
        for call in [call for call in json.decode(calls) if call in chosen]:
            is_plural = call.partition(" ")[0].endswith("s")
            files = _files_of(target) if is_plural else [executable_of(ctx, "env", target)]
            directory = "{}.env{}".format(directory_for(target.label), "s" if is_plural else "")
            expansions[call] = place_list(layout, files, directory, how)
            for file in expansions[call]:
                if not file.is_source:
                    artifacts.setdefault(label_text(target.label), []).append(runfile(file))
    return expansions
