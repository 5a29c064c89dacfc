"""Stands for a file that this machine cannot get without the helper, for the helper itself, or for an unused package that is gone."""

visibility("public")  # loaded by a generated repository

OmittedInfo = provider(doc = "Marks a package that mirrors do without.", fields = {"name": "`source/version`, for a provider"})

def _unavailable_file_impl(ctx):
    file = ctx.actions.declare_file(ctx.label.name)
    ctx.actions.run_shell(
        arguments = [ctx.file.why.path],
        command = 'printf "%s\\n" "$(<"$1")" >&2; exit 1',  # The action has no PATH, so these are builtins.
        inputs = [ctx.file.why],
        mnemonic = "TfUnavailable",
        outputs = [file],
        progress_message = "Getting " + (ctx.attr.omits or "tfmirror"),
    )
    return [DefaultInfo(executable = file)] + ([OmittedInfo(name = ctx.attr.omits)] if ctx.attr.omits else [])

unavailable_file = rule(
    implementation = _unavailable_file_impl,
    attrs = {
        "omits": attr.string(doc = "The name of the package, if no directory uses it."),
        "why": attr.label(allow_single_file = True, mandatory = True, doc = "A file with the error message."),
    },
    doc = "Fails only when it is built. `bazel cquery //...` ignores the tag `manual`, so a failure in analysis would break an IDE.",
    executable = True,
)
