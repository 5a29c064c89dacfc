"""The tests of a module. `tf_module` in //tf:defs.bzl declares them."""

load(":launcher.bzl", "HELPER_TOOLCHAIN", "HOST_HELPER", "runfile")
load(":module.bzl", "LOCK_FILE")
load(":providers.bzl", "TfModuleInfo")
load(":stage.bzl", "STAGE_TOOLCHAINS", "TOOLCHAIN", "stage")
load(":tool_rules.bzl", "tool_launcher")
load(":version.bzl", "VERSION_ATTRS", "version_transition")

visibility(["//tf/..."])

def _module_test_impl(ctx):
    module = ctx.attr.module[TfModuleInfo]
    files, flags = module.sources, []
    if ctx.attr.command == "test":
        files, flags = depset(module.tests + module.values, transitive = [files]), ["--tests"]
    staged = stage(ctx, module, files, flags)
    params = {"command": ctx.attr.command, "module": module.directory, "stage": runfile(staged)}
    return tool_launcher(ctx, ctx.toolchains[TOOLCHAIN].tf, params, [staged])

tf_module_test = rule(
    implementation = _module_test_impl,
    attrs = VERSION_ATTRS | {
        "command": attr.string(mandatory = True, values = ["test", "validate"]),
        "module": attr.label(mandatory = True, providers = [TfModuleInfo]),
        "_helper": HOST_HELPER,
    },
    cfg = version_transition,
    doc = "Runs `terraform validate` or `terraform test`, without a network.",
    test = True,
    toolchains = STAGE_TOOLCHAINS + [HELPER_TOOLCHAIN],
)

def _fmt_test_impl(ctx):
    files = [file for file in ctx.files.srcs if file.basename != LOCK_FILE]  # terraform formats none of these
    params = {"command": "check-format", "files": [runfile(file) for file in files]}
    return tool_launcher(ctx, ctx.toolchains[TOOLCHAIN].tf, params, files)

tf_fmt_test = rule(
    implementation = _fmt_test_impl,
    attrs = VERSION_ATTRS | {
        "srcs": attr.label_list(allow_files = True, mandatory = True),
    },
    cfg = version_transition,
    doc = "Compares files with what `terraform fmt` makes of them. It needs no providers.",
    test = True,
    toolchains = [TOOLCHAIN, HELPER_TOOLCHAIN],
)

def _file_check(ctx, type, command):
    """A test that needs no terraform and no providers: a tool looks at a module and at those that it calls."""
    module = ctx.attr.module[TfModuleInfo]
    files = depset(module.values + ctx.files.files, transitive = [module.sources]).to_list()
    params = {"command": command, "files": [runfile(file) for file in files], "module": module.directory}
    return tool_launcher(ctx, ctx.toolchains[type].tf, params, files)

_CHECK_ATTRS = {
    "files": attr.label_list(allow_files = True, doc = "More files of the module."),
    "module": attr.label(mandatory = True, providers = [TfModuleInfo]),
}

_TFLINT = Label("//tf:tflint_toolchain_type")
_DOCS = Label("//tf:docs_toolchain_type")

tf_lint_test = rule(
    implementation = lambda ctx: _file_check(ctx, _TFLINT, "lint"),
    attrs = _CHECK_ATTRS,
    doc = "Runs tflint.",
    test = True,
    toolchains = [_TFLINT, HELPER_TOOLCHAIN],
)

tf_docs_test = rule(
    implementation = lambda ctx: _file_check(ctx, _DOCS, "check-docs"),
    attrs = _CHECK_ATTRS,
    doc = "Compares a README.md with what terraform-docs makes of it.",
    test = True,
    toolchains = [_DOCS, HELPER_TOOLCHAIN],
)
