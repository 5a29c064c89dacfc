"""The `tf_root_module` macro."""

load(":root_module.bzl", "shares_state", _tf_root_module = "tf_root_module")

visibility(["//tf/..."])

def tf_root_module(
        name,
        module,
        backend = None,
        var_files = [],
        tfvars = {},
        tfvars_deps = {},
        version = None,
        tags = [],
        visibility = None):
    """A root module: one executable for all commands of terraform.

        bazel run //live:prod -- plan
        bazel run //live:prod -- apply        # the saved plan. Without one, or after an edit, it plans and asks
        bazel run //live:prod -- state list   # and so on

    Paths in arguments are relative to the folder where you stand. Plans and data are in `.bazel-tf` of the workspace,
    which git does not see. Local state is in the folder of this target's package.

    Args:
        name: name of the target.
        module: the `tf_module` target to run.
        backend: where the state is, as `{"s3": {"bucket": "acme-state", "key": "prod"}}`. It replaces the backend of
            the configuration. Two root modules in one package need different ones.
        var_files: `.tfvars` files. The last one wins.
        tfvars: values of variables, of any type. They win over `var_files`.
        tfvars_deps: variables whose value is the path of a target, as `{"package": "//lambda:zip"}`.
        version: the terraform or tofu to run, as it stands in `other_versions` of `tf.download`. If the module has a
            `version`, this must be set too.
        tags: as for every rule.
        visibility: as for every rule.
    """
    for other in native.existing_rules().values():
        if other["kind"] == "tf_root_module" and shares_state(backend, json.decode(other["backend"] or "null")):
            fail(("{} and {} are root modules of one package, and would share their state.\nGive each its own, " +
                  'such as backend = {{"local": {{"path": "{}.tfstate"}}}}.').format(
                other["name"],
                name,
                other["name"] if backend else name,
            ))
    names = {}
    for variable, target in tfvars_deps.items():
        names.setdefault(native.package_relative_label(target), []).append(variable)
    _tf_root_module(
        name = name,
        backend = json.encode(backend) if backend else None,
        module = module,
        tags = tags,
        tfvars = json.encode(tfvars),
        tfvars_deps = {target: " ".join(variables) for target, variables in names.items()},
        var_files = var_files,
        version = version,
        visibility = visibility,
    )
