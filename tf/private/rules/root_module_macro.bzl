"""The `tf_root_module` macro."""

load(":artifacts.bzl", "path_calls")
load(":root_module.bzl", "shares_state", _tf_root_module = "tf_root_module")
load(":root_reader.bzl", "reader_tags", "tf_state_reader")
load(":var_files_fmt.bzl", "declare_var_files_fmt")

visibility(["//tf/..."])

def _outputs_by_root(name, tfvars_from, assigned):
    roots = {}
    for variable, reference in tfvars_from.items():
        root, _, output = str(reference).rpartition("#")
        if not root or not output:
            fail('{}: invalid reference {} in tfvars_from. Expected ROOT#OUTPUT, such as "//net:tf#vpc_id".'.format(name, repr(reference)))
        if variable in assigned:
            fail("{}: variable {} is in tfvars_from, and also in another tfvars attribute. Remove one.".format(name, repr(variable)))
        roots.setdefault(native.package_relative_label(root), {})[variable] = output
    return roots

def _label(name, attribute, variable, value):
    if type(value) not in ["string", "Label"]:
        expected = "a label, or a list or dict of labels" if attribute == "tfvars_deps" else "a label"
        fail("{}: variable {} in {} must be {}. Found a {} in place of a label.".format(name, variable, attribute, expected, type(value)))
    return native.package_relative_label(value)

def _encode_deps(name, tfvars_deps):
    """The variables by label, and the value of each variable with the index of a label in its place."""
    names, indexes, shapes = {}, {}, {}

    def index(variable, value):
        label = _label(name, "tfvars_deps", variable, value)
        names.setdefault(label, []).append(variable)
        return indexes.setdefault(label, len(indexes))

    for variable, value in tfvars_deps.items():
        if type(value) in ["list", "tuple"]:
            shapes[variable] = [index(variable, element) for element in value]
        elif type(value) == "dict":
            shapes[variable] = {key: index(variable, element) for key, element in value.items()}
        else:
            shapes[variable] = index(variable, value)
    return {label: " ".join(variables) for label, variables in names.items()}, json.encode(shapes)

def _encode_contents(name, tfvars_contents, assigned):
    names = {}
    for variable, value in tfvars_contents.items():
        if variable in assigned:
            fail("{}: variable {} is in tfvars_contents, and also in tfvars or tfvars_deps. Remove one.".format(name, repr(variable)))
        names.setdefault(_label(name, "tfvars_contents", variable, value), []).append(variable)
    return {label: " ".join(variables) for label, variables in names.items()}

def _encode_env_files(env):
    calls = {}

    # A macro can see the branches of a select() only in its text. Bazel builds just the files of the chosen one.
    for call, label in path_calls(env if type(env) == "dict" else {"": str(env)}).items():
        calls.setdefault(native.package_relative_label(label), []).append(call)
    return {label: json.encode(texts) for label, texts in calls.items()}

def _state_selection(workspace, backend_files, backend_config, env):
    """A text that is equal for two roots if these attributes are. Each but backend_config may be a select()."""
    if type(backend_files) == "list":
        backend_files = [native.package_relative_label(file) for file in backend_files]
    if type(env) == "dict":
        env = sorted(env.items())
    return str([workspace or "default", backend_files, json.encode(backend_config), env])

def _check_own_state(name, backend, selection):
    for other in native.existing_rules().values():
        if other["kind"] != "tf_root_module" or other["state_selection"] != selection:
            continue
        if shares_state(backend, json.decode(other["backend"] or "null")):
            unnamed = other["name"] if backend else name
            fail(("{} and {} are root modules of one package, and would share their state.\n" +
                  "Give each its own workspace, backend_files or backend_config, or a backend " +
                  'such as backend = {{"local": {{"path": "{}.tfstate"}}}}.').format(other["name"], name, unnamed))

def tf_root_module(
        name,
        module,
        backend = None,
        var_files = [],
        tfvars = {},
        tfvars_deps = {},
        version = None,
        tags = [],
        visibility = None,
        in_place = None,
        providers = None,
        remote_modules = [],
        after = [],
        tfvars_from = {},
        workspace = None,
        backend_files = [],
        backend_config = {},
        plan_checks = [],
        built_providers = [],
        abandoned_states = [],
        tfvars_contents = {},
        before_apply = [],
        **kwargs):
    """Declares a root module with one state and one set of variables.

    The target [runs any Terraform command](plan-and-apply.md), as in `bazel run //live:prod -- plan`. Paths in arguments are relative to
    your working directory.

    Args:
        name: name of the target.
        module: the `tf_module` to run.
        backend: a backend that replaces the configured one, such as `{"s3": {"bucket": "acme-state", "key": "prod"}}`. Values are literal.
            Prefer `backend_files` and `backend_config`, which keep the other settings of the `backend` block.
        var_files: variable files. Later files take precedence. `<name>.fmt` checks the format of any that are outside the module's
            directory.
        tfvars: variable values of any type. They take precedence over `var_files`.
        tfvars_deps: sets variables to the paths of files or build outputs, such as `{"package": "//lambda:zip"}`. A list or dict of labels
            becomes a list or map of paths. Executables include their runfiles.
        version: the Terraform or OpenTofu version to run, as listed in `other_versions` of `tf.download`. Required if `module` sets a
            version.
        tags: the standard Bazel attribute.
        visibility: the standard Bazel attribute.
        in_place: overrides where Terraform runs. `True` selects the source directory, even if you use `tfvars_deps` or the state refers to
            the staged copy, and fails if Terraform cannot run there. `False` always stages the module. A path that leads outside the staged
            copy then causes only a warning.
        providers: as in `tf_module`, plus the providers that only the state still uses. `//:sync` keeps those until you pass `--prune`.
        remote_modules: as in `tf_module`.
        after: the root modules that [`//:roots`](many-roots.md) must apply before this one.
        tfvars_from: sets variables to the outputs of other root modules, such as `{"vpc_id": "//net:tf#vpc_id"}`. Each output is read from
            the state at run time. This implies `after`. A sensitive output requires a sensitive variable.
        workspace: the Terraform workspace, which must already exist. Like the next two, it [declares the state](state.md).
        backend_files: files with additional backend settings, as for `-backend-config=FILE`. Later files take precedence.
        backend_config: literal backend settings, such as `{"key": "prod"}`. They take precedence over `backend_files`.
        plan_checks: [`tf_check` targets](checks.md) to run on each plan. Their last argument is the path of the plan's JSON. If a check
            fails, `plan` fails, and `apply` and `destroy` refuse to proceed.
        built_providers: additional `tf_provider` targets that the state may need. `//:sync` keeps them until you pass `--prune`.
        abandoned_states: the locations of states that you [leave behind on purpose](moving.md#left-states), such as
            `["acme-state/db/prod"]`.
        tfvars_contents: sets variables to the contents of files, without the final newline, such as `{"digest": "//app:image.digest"}`.
        before_apply: [executables to run](artifacts.md) in order between the approval of a plan and its apply, such as `["//app:push"]`.
        **kwargs: common attributes, such as `env` and `testonly`. In `env`, `$(rootpath LABEL)` expands to the file's absolute path.
    """
    if type(backend_config) != "dict":
        fail('{}: backend_config must be a dict, such as {{"key": "prod"}}. For a file, use backend_files.'.format(name))
    selection = _state_selection(workspace, backend_files, backend_config, kwargs.get("env") or {})
    _check_own_state(name, backend, selection)
    deps, shapes = _encode_deps(name, tfvars_deps)
    outputs = _outputs_by_root(name, tfvars_from, tfvars | tfvars_deps | tfvars_contents)
    declare_var_files_fmt(name, module, var_files, version, tags, kwargs)
    _tf_root_module(
        name = name,
        abandoned_states = abandoned_states,
        after = after,
        backend = json.encode(backend) if backend else None,
        backend_config = json.encode(backend_config),
        backend_files = backend_files,
        before_apply = before_apply,
        built_providers = built_providers,
        env_files = _encode_env_files(kwargs.get("env")),
        in_place = json.encode(in_place),
        module = module,
        plan_checks = plan_checks,
        providers = providers,
        remote_modules = remote_modules,
        state_selection = selection,
        tags = tags,
        tfvars = json.encode(tfvars),
        tfvars_contents = _encode_contents(name, tfvars_contents, tfvars | tfvars_deps),
        tfvars_deps = deps,
        tfvars_deps_shapes = shapes,
        tfvars_from = outputs.keys(),
        tfvars_from_outputs = [json.encode(variables) for variables in outputs.values()],
        var_files = var_files,
        version = version,
        visibility = visibility,
        workspace = workspace,
        **kwargs
    )
    tf_state_reader(
        name = name + ".state_reader",
        root = name,
        tags = reader_tags(tags),
        testonly = kwargs.get("testonly"),
        visibility = ["//visibility:private"],
    )
