"""Root modules: `tf_root_module` in //tf:defs.bzl."""

load(":built_provider.bzl", "BuiltProviderInfo", "built_provider_params", "built_provider_runfiles", "built_providers")
load(":check.bzl", "CheckInfo")
load(":fast_plans.bzl", "FAST_PLANS", "FastPlansInfo")
load(":launcher.bzl", "HELPER_TOOLCHAIN", "runfile")
load(":module.bzl", "transitive")
load(":needs.bzl", "NEEDS_ATTRS", "mirror_of")
load(":providers.bzl", "TfModuleInfo")
load(":stage.bzl", "TOOLCHAIN")
load(":tool_rules.bzl", "tool_launcher")
load(":version.bzl", "VERSION_ATTRS", "version_transition")

visibility(["//tf/..."])

_RootInfo = provider(doc = "A tf_root_module.", fields = {"runfiles": "Its runfiles, without those of its upstream roots."})

# A root's version is not meant for its upstream roots.
_upstream_transition = transition(
    implementation = lambda settings, attr: {"//tf:version": "" if attr.version else settings["//tf:version"]},
    inputs = ["//tf:version"],
    outputs = ["//tf:version"],
)

def _places(backend):
    """Where the state of a backend is: that of the default workspace, and that of the others."""
    if "local" not in backend:
        return [json.encode(backend)]
    path = (backend["local"].get("path") or "terraform.tfstate").removeprefix("./")
    return [path, backend["local"].get("workspace_dir") or path + ".d"]

def shares_state(backend, other):
    """Whether two root modules of one package may have the same state.

    Args:
        backend: as `tf_root_module` takes it. None is that of the configuration, which may have the default local state.
        other: the same of the other one.

    Returns:
        A bool.
    """
    if not backend or not other:
        named = backend or other or {"local": {}}
        return "terraform.tfstate" in _places(named)
    return any([place in _places(other) for place in _places(backend)])

def _file_of(ctx, target):
    """The file whose path is the value of a variable."""
    info = target[DefaultInfo]
    files = info.files.to_list()
    if len(files) == 1:
        return files[0]
    if not info.files_to_run.executable:
        fail("tfvars_deps of {}: {} has {} files. It must have one file or be executable.".format(ctx.label, target.label, len(files)))
    return info.files_to_run.executable

def _variables(ctx, module):
    """The launcher's parameters for var_files, tfvars and tfvars_deps, and their runfiles."""
    params = {"dep_runfiles": [], "deps": {}, "executables": [], "var_files": [runfile(file) for file in ctx.files.var_files]}
    files, runfiles = list(ctx.files.var_files), []
    values = json.decode(ctx.attr.tfvars)
    for target, names in ctx.attr.tfvars_deps.items():
        file, info = _file_of(ctx, target), target[DefaultInfo]
        files.append(file)
        for name in names.split(" "):
            params["deps"][name] = runfile(file)
            values[name] = "../" * (module.directory.count("/") + 1) + runfile(file)  # in a staged tree
        needed = [other for other in info.default_runfiles.files.to_list() if other != file]
        if info.files_to_run.executable and needed:
            params["executables"].append(runfile(file))
            params["dep_runfiles"] += [runfile(other) for other in needed]
            runfiles.append(info.default_runfiles)
    if values:
        files.append(ctx.actions.declare_file(ctx.label.name + ".tfvars.json"))
        ctx.actions.write(files[-1], json.encode_indent(values, indent = "  ") + "\n")
        params["values"] = runfile(files[-1])
    return params, ctx.runfiles(files).merge_all(runfiles)

def _own_tools(ctx, mirror):
    """The launcher's parameters for plan_checks and built providers, and their runfiles."""
    checks = {}
    for target in ctx.attr.plan_checks:
        check = target[CheckInfo]
        if check.params["name"] in checks:
            fail("plan_checks of {} has two checks named {}. Rename {}.".format(ctx.label, check.params["name"], target.label))
        checks[check.params["name"]] = check
    built = built_providers([ctx.attr.module], ctx.attr.built_providers).to_list()
    data = built_provider_runfiles(ctx, built)
    params = {
        "built": [built_provider_params(provider, runfile(provider.binary), mirror) for provider in built],
        "built_data": [runfile(file) for file in data.files.to_list()],
        "plan_checks": [check.params for check in checks.values()],
    }
    return params, ctx.runfiles([provider.binary for provider in built]).merge_all([data] + [check.runfiles for check in checks.values()])

def _short_label(label):
    return "//{}:{}".format(label.package, label.name)

def _upstream(target, **fields):
    return fields | {"label": _short_label(target.label), "launcher": runfile(target[DefaultInfo].files_to_run.executable)}

def _tf_root_module_impl(ctx):
    module = ctx.attr.module[TfModuleInfo]
    if module.version and not ctx.attr.version:
        fail("{} has no version, but its module is tested with version {}.\nAdd to {}:\n    version = {},".format(
            ctx.label,
            module.version,
            ctx.label.name,
            repr(module.version),
        ))
    params, runfiles = _variables(ctx, module)
    mirror = mirror_of(ctx)
    tool_params, tool_runfiles = _own_tools(ctx, mirror)
    runfiles = runfiles.merge(tool_runfiles)
    files = depset(module.values, transitive = [module.sources]).to_list()
    packages = mirror.inputs.to_list()

    # Every root has its own selection of packages, and an upstream root shares these runfiles.
    index = ctx.actions.declare_file(ctx.label.name + ".mirror.json")
    ctx.actions.symlink(output = index, target_file = mirror.index)
    params |= tool_params | {
        "backend": ctx.attr.backend,
        "backend_config": json.decode(ctx.attr.backend_config),
        "backend_files": [runfile(file) for file in ctx.files.backend_files],
        "directories": depset([module.directory], transitive = transitive([ctx.attr.module], "dep_directories")).to_list(),
        "env": ctx.attr.env,
        "fast_plans": ctx.attr._fast_plans[FastPlansInfo].enabled,
        "files": [runfile(file) for file in files],
        "generated": [runfile(file) for file in files if not file.is_source or file.owner.repo_name],
        "in_place": json.decode(ctx.attr.in_place),
        "label": _short_label(ctx.label),
        "mirror": runfile(index),
        "mirror_files": {file.path: runfile(file) for file in packages},
        "module": module.directory,
        "module_label": module.label,
        "module_providers": getattr(module, "providers", []),
        "upstream": [_upstream(target, after = True) for target in ctx.attr.after] + [
            _upstream(target, variables = json.decode(variables))
            for target, variables in zip(ctx.attr.tfvars_from, ctx.attr.tfvars_from_outputs)
        ],
        "workspace": ctx.attr.workspace,
    }
    inputs = files + packages + ctx.files.backend_files + [index]
    own = tool_launcher(ctx, ctx.toolchains[TOOLCHAIN].tf, {"command": "root", "root": params}, inputs, runfiles)
    upstream = [target[_RootInfo].runfiles for target in ctx.attr.after + ctx.attr.tfvars_from]
    return [
        DefaultInfo(executable = own.files.to_list()[0], files = own.files, runfiles = own.default_runfiles.merge_all(upstream)),
        _RootInfo(runfiles = own.default_runfiles),
    ]

tf_root_module = rule(
    implementation = _tf_root_module_impl,
    attrs = NEEDS_ATTRS | VERSION_ATTRS | {
        "abandoned_states": attr.string_list(doc = "Locations of former states. Only //tf:roots and sync read it."),
        "after": attr.label_list(cfg = _upstream_transition, providers = [_RootInfo], doc = "Roots to apply first."),
        "backend": attr.string(doc = "Type and settings, as JSON."),
        "backend_config": attr.string(doc = "More settings of the backend, as JSON.", default = "{}"),
        "backend_files": attr.label_list(allow_files = True, doc = "Files with more settings of the backend."),
        "built_providers": attr.label_list(providers = [BuiltProviderInfo], doc = "Providers that Bazel builds."),
        "env": attr.string_dict(doc = "Environment variables for terraform. The launcher sets them."),
        "in_place": attr.string(default = "null", values = ["false", "null", "true"]),
        "module": attr.label(mandatory = True, providers = [TfModuleInfo], doc = "The module to run."),
        "plan_checks": attr.label_list(providers = [CheckInfo], doc = "Checks that every plan must pass."),
        "state_selection": attr.string(doc = "All that selects the state besides `backend`, for the macro to compare."),
        "tfvars": attr.string(doc = "Values of variables, as JSON.", default = "{}"),
        "tfvars_deps": attr.label_keyed_string_dict(allow_files = True, doc = "Names of variables whose value is the path of a target."),
        "tfvars_from": attr.label_list(cfg = _upstream_transition, providers = [_RootInfo], doc = "Roots whose outputs it reads."),
        "tfvars_from_outputs": attr.string_list(doc = "For each of those, the names of outputs by variable, as JSON."),
        "var_files": attr.label_list(allow_files = [".tfvars", ".tfvars.json"], doc = "Files with such values."),
        "workspace": attr.string(doc = "The Terraform workspace."),
        "_fast_plans": FAST_PLANS,
    },
    cfg = version_transition,
    doc = "A root module; see `tf_root_module` in //tf:defs.bzl.",
    executable = True,
    toolchains = [TOOLCHAIN, HELPER_TOOLCHAIN],
)
