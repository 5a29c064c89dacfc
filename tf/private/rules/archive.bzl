"""Packs a module: `tf_module_archive` in //tf:defs.bzl."""

load(":forwarded.bzl", "forwarded_aspect", "split_sources")
load(":launcher.bzl", "HOST_HELPER", "runfile")
load(":module.bzl", "transitive")
load(":providers.bzl", "TfModuleInfo")

visibility(["//tf/..."])

def _line(file):
    return "{}\t{}".format(runfile(file), file.path)

def _write_list(ctx, suffix, files):
    out = ctx.actions.declare_file(ctx.label.name + suffix)
    lines = ctx.actions.args()
    lines.set_param_file_format("multiline")
    lines.add_all(files, map_each = _line, expand_directories = False)
    ctx.actions.write(out, lines)
    return out

def _tf_module_archive_impl(ctx):
    module = ctx.attr.module[TfModuleInfo]
    sources, globbed = split_sources(ctx.attr.module)
    files = _write_list(ctx, ".files", sources)
    undeclared = _write_list(ctx, ".undeclared", depset(transitive = transitive([ctx.attr.module], "default_data")))
    globbed_list = _write_list(ctx, ".globbed", globbed)
    args = ctx.actions.args()
    args.add("pack")
    args.add("--tool", ctx.attr.tool)
    args.add("--label", module.label)
    args.add("--module", module.directory)
    args.add("--files", files)
    args.add("--undeclared", undeclared)
    args.add("--globbed", globbed_list)
    args.add(ctx.attr.strip_prefix, format = "--strip-prefix=%s")
    args.add("--out", ctx.outputs.out)
    ctx.actions.run(
        arguments = [args],
        executable = ctx.file._helper,
        # The helper is the host's. For globbed files it asks Git, in the checkout.
        execution_requirements = {"local": "1"} if globbed else {"no-remote-exec": "1"},
        inputs = depset([files, undeclared, globbed_list], transitive = [sources, globbed]),
        mnemonic = "TfPack",
        outputs = [ctx.outputs.out],
        progress_message = "Packing %{label}",
        toolchain = None,
        use_default_shell_env = bool(globbed),
    )
    return [DefaultInfo(files = depset([ctx.outputs.out]))]

tf_module_archive = rule(
    implementation = _tf_module_archive_impl,
    attrs = {
        "module": attr.label(mandatory = True, providers = [TfModuleInfo], aspects = [forwarded_aspect], doc = "The module to pack."),
        "out": attr.output(mandatory = True, doc = "The archive."),
        "strip_prefix": attr.string(doc = "The directory that becomes the top of the archive."),
        "tool": attr.string(mandatory = True, doc = "terraform or tofu, which load different files."),
        "_helper": HOST_HELPER,
    },
    doc = "An archive of a module; see `tf_module_archive` in //tf:defs.bzl.",
)
