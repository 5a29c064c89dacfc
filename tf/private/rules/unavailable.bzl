"""Stands for a file that this machine cannot get without the helper, or for the helper itself."""

visibility("public")  # loaded by a generated repository

def _unavailable_file_impl(ctx):
    file = ctx.actions.declare_file(ctx.label.name)
    ctx.actions.run_shell(
        arguments = [ctx.file.why.path],
        command = 'printf "%s\\n" "$(<"$1")" >&2; exit 1',  # The action has no PATH, so these are builtins.
        inputs = [ctx.file.why],
        mnemonic = "TfUnavailable",
        outputs = [file],
        progress_message = "Getting tfmirror",
    )
    return DefaultInfo(executable = file)

unavailable_file = rule(
    implementation = _unavailable_file_impl,
    attrs = {"why": attr.label(allow_single_file = True, mandatory = True, doc = "A file with the error message.")},
    doc = "Fails only when it is built. `bazel cquery //...` ignores the tag `manual`, so a failure in analysis would break an IDE.",
    executable = True,
)
