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
    """A root: a module with one state and one set of variables. It is one executable for every terraform command.

        bazel run //live:prod -- plan
        bazel run //live:prod -- apply
        bazel run //live:prod -- state list

    `apply` uses the saved plan. Without one, or after a change, it plans and prompts.

    terraform runs in the module's source directory, unless the root has to be staged (see docs/targets/plan-and-apply.md). Paths in
    arguments are relative to the caller's working directory. Saved plans and `TF_DATA_DIR` are in `.bazel-tf`, which git
    ignores. Local state is in the directory of this target's package.

    Args:
        name: name of the target.
        module: the `tf_module` to run.
        backend: replaces the configuration's backend, such as `{"s3": {"bucket": "acme-state", "key": "prod"}}`. Values
            are literal. Prefer `backend_files` and `backend_config`, which keep the block's other settings.
        var_files: variable files. The last one wins. `<name>.fmt` checks the format of those outside the module's directory.
        tfvars: values of variables, of any type. They override `var_files`.
        tfvars_deps: variables whose value is the path of a file or of a target's output, such as
            `{"package": "//lambda:zip"}`. A list or a dict of labels gives a list or a map of paths. An executable comes with
            its runfiles.
        version: the Terraform or OpenTofu version to run, as listed in `other_versions` of `tf.download`.
            Required if the module has one.
        tags: the standard Bazel attribute.
        visibility: the standard Bazel attribute.
        in_place: `True` runs in the source directory, even with `tfvars_deps` or with state that refers to the staged
            tree, and fails where that is impossible. `False` always stages, and only warns of paths that leave the tree.
        providers: as for `tf_module`, plus those that only the state still uses. Sync keeps these until `--prune`.
        remote_modules: as for `tf_module`.
        after: roots that `//:roots` applies before this one (see docs/targets/many-roots.md).
        tfvars_from: variables whose value is another root's output, such as `{"vpc_id": "//net:tf#vpc_id"}`. It is read
            from that root's state at run time, and implies the order. A sensitive output needs a sensitive variable.
        workspace: the Terraform workspace, which must exist. With this attribute or one of the next two, the root
            declares its state, and neither the shell nor plain terraform can select another (see docs/targets/state.md).
        backend_files: files that add settings to the backend block, as `-backend-config=FILE` does. The last one wins.
        backend_config: settings that are added after those, such as `{"key": "prod"}`. Values are literal.
        plan_checks: `tf_check` targets that get the path of each plan's JSON as their last argument. A failure fails `plan` and
            blocks `apply` and `destroy`, unless the command has `--override-check=NAME` (see docs/targets/checks.md).
        built_providers: `tf_provider` targets besides those of the module, which the state may need. Sync keeps them until `--prune`.
        abandoned_states: locations of states that this root leaves behind on purpose, such as `["acme-state/db/prod"]`.
            Without it, a plan refuses to start from an empty state after the address has changed (see docs/targets/moving.md).
        tfvars_contents: variables whose value is the text of a file without its final newline, such as
            `{"digest": "//app:image.digest"}`.
        before_apply: executables that run in order after a plan is approved, and before it is applied, such as
            `["//app:push"]`. They do not run for an empty plan or a destroy (see docs/targets/artifacts.md).
        **kwargs: common attributes, such as `env`, `testonly` and `target_compatible_with`. In `env`, `$(rootpath LABEL)` is
            replaced with the absolute path of that file.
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
