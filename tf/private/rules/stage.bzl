"""Lays modules out for terraform, with the providers that they need."""

load(":built_provider.bzl", "built_provider_params")
load(":launcher.bzl", "HOST_HELPER", "runfile")
load(":module.bzl", "versions_of")
load(":schema.bzl", "SchemaCacheInfo")

visibility(["//tf/..."])

TOOLCHAIN = Label("//tf:toolchain_type")

STAGE_ATTRS = {
    "_helper": HOST_HELPER,
    # A shared module has its versions there. A test depends only on what staging makes of them.
    "_top_versions": attr.label(allow_single_file = True, default = Label("@tf_toolchains//:top.tfversions")),
}

def _line(file):
    return "{}\t{}".format(runfile(file), file.path)

def stage(ctx, module, mirror, files, flags = [], built = [], tool = None):
    """Lays a module out for terraform, with its providers and a lock.

    Args:
        ctx: the context of a rule that has `STAGE_ATTRS` and `TOOLCHAIN`, and optionally `_schema_cache`.
        module: TfModuleInfo.
        mirror: TfMirrorInfo.
        files: depset of files.
        flags: more arguments of `tfmirror stage`.
        built: a list of the providers that Bazel builds.
        tool: `terraform` or `tofu`, for a rule without `TOOLCHAIN`.

    Returns:
        The folder; tools/internal/targets/run/staging says what is in it.
    """
    files = depset(versions_of(module), transitive = [files])
    out = ctx.actions.declare_directory(ctx.label.name + ".stage")
    list = ctx.actions.declare_file(ctx.label.name + ".files")
    lines = ctx.actions.args()
    lines.set_param_file_format("multiline")
    lines.add_all(files, map_each = _line, expand_directories = False)
    ctx.actions.write(list, lines)
    args = ctx.actions.args()
    args.add("stage")
    args.add("--tool", tool or ctx.toolchains[TOOLCHAIN].tf.name)
    args.add("--label", module.label)
    args.add("--module", module.directory)
    args.add("--files", list)
    args.add("--mirror", mirror.index)
    args.add("--top-versions", ctx.file._top_versions)
    args.add_all([out], before_each = "--out", expand_directories = False)
    args.add_all(flags)
    for provider in built:
        args.add("--built-provider", json.encode(built_provider_params(provider, provider.binary.path, mirror)))
    inputs = [files, mirror.inputs, depset([provider.binary for provider in built])]
    if hasattr(ctx.attr, "_schema_cache") and ctx.attr._schema_cache[SchemaCacheInfo].enabled:
        args.add("--schema-cache")
        inputs.append(mirror.schemas)
    ctx.actions.run(
        arguments = [args],
        executable = ctx.file._helper,
        # The links lead to files of this machine, so no cache may have them. Making them again costs next to nothing.
        execution_requirements = {"no-cache": "1", "no-remote": "1"},
        inputs = depset([list, mirror.index, ctx.file._top_versions], transitive = inputs),
        mnemonic = "TfStage",
        outputs = [out],
        progress_message = "Staging %{label}",
        toolchain = None,  # the helper is the host's; --incompatible_auto_exec_groups cannot infer that
    )
    return out
