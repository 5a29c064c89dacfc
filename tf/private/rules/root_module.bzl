"""Root modules: `tf_root_module` in //tf:defs.bzl."""

load(":launcher.bzl", "HELPER_TOOLCHAIN", "HOST_HELPER", "runfile")
load(":providers.bzl", "TfModuleInfo")
load(":stage.bzl", "STAGE_TOOLCHAINS", "TOOLCHAIN", "stage")
load(":tool_rules.bzl", "tool_launcher")
load(":version.bzl", "VERSION_ATTRS", "version_transition")

visibility(["//tf/..."])

def _places(backend):
    """Where the state of a backend is: that of the default workspace, and that of the others."""
    if "local" not in backend:
        return [json.encode(backend)]
    path = (backend["local"].get("path") or "terraform.tfstate").removeprefix("./")
    return [path, backend["local"].get("workspace_dir") or path + ".d"]

def shares_state(backend, other):
    """Whether two root modules of one package may have the same state.

    Args:
        backend: as `tf_root_module` takes it. None is that of the configuration. It may be any that is not local.
        other: the same of the other one.

    Returns:
        A bool.
    """
    if not backend or not other:
        named = backend or other or {"local": {}}
        return "local" not in named or "terraform.tfstate" in _places(named)
    return any([place in _places(other) for place in _places(backend)])

def _file_and_path(ctx, target, module):
    """The file of a target, and its path as terraform sees it from the module's folder."""
    files = target[DefaultInfo].files.to_list()
    if len(files) != 1:
        fail("tfvars_deps of {}: {} has {} files. Only the path of one can be a value.".format(
            ctx.label,
            target.label,
            len(files),
        ))
    return files[0], "../" * (module.directory.count("/") + 1) + runfile(files[0])

def _values(ctx, module):
    """The files with values of variables, by their paths below the root of the runfiles. Later ones win."""
    added, dependencies = {}, []
    for number, file in enumerate(ctx.files.var_files):
        # terraform reads them in the order of their names.
        json_suffix = ".json" if file.extension == "json" else ""
        added["{}/~bazel_{}.auto.tfvars{}".format(module.directory, 100 + number, json_suffix)] = file
    values = json.decode(ctx.attr.tfvars)
    for target, names in ctx.attr.tfvars_deps.items():
        file, path = _file_and_path(ctx, target, module)
        dependencies.append(file)
        values |= {name: path for name in names.split(" ")}
    if values:
        file = ctx.actions.declare_file(ctx.label.name + ".tfvars.json")
        ctx.actions.write(file, json.encode_indent(values, indent = "  ") + "\n")
        added[module.directory + "/~bazel_values.auto.tfvars.json"] = file
    return added, dependencies

def _tf_root_module_impl(ctx):
    module = ctx.attr.module[TfModuleInfo]
    if module.version and not ctx.attr.version:
        fail("{} has no version, but its module is tested with version {}.\nAdd to {}:\n    version = {},".format(
            ctx.label,
            module.version,
            ctx.label.name,
            repr(module.version),
        ))
    added, dependencies = _values(ctx, module)
    flags = ["--state-dir", ctx.label.package or "."]
    if ctx.attr.backend:
        flags += ["--backend", ctx.attr.backend]
    files = depset(module.values + dependencies, transitive = [module.sources])
    staged = stage(ctx, module, files, flags, added)
    return tool_launcher(ctx, ctx.toolchains[TOOLCHAIN].tf, {
        "command": "root",
        "label": "//{}:{}".format(ctx.label.package, ctx.label.name),
        "module": module.directory,
        "stage": runfile(staged),
    }, [staged])

tf_root_module = rule(
    implementation = _tf_root_module_impl,
    attrs = VERSION_ATTRS | {
        "backend": attr.string(doc = "Type and settings, as JSON."),
        "module": attr.label(mandatory = True, providers = [TfModuleInfo], doc = "The module to run."),
        "tfvars": attr.string(doc = "Values of variables, as JSON.", default = "{}"),
        "tfvars_deps": attr.label_keyed_string_dict(doc = "Names of variables whose value is the path of a target."),
        "var_files": attr.label_list(allow_files = [".tfvars", ".tfvars.json"], doc = "Files with such values."),
        "_helper": HOST_HELPER,
    },
    cfg = version_transition,
    doc = "A root module; see `tf_root_module` in //tf:defs.bzl.",
    executable = True,
    toolchains = STAGE_TOOLCHAINS + [HELPER_TOOLCHAIN],
)
