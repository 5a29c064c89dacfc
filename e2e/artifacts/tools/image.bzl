"""Small counterparts of `oci_image` and `oci_push`, so that the example needs no other rules. Use rules_oci for real images."""

def _image_impl(ctx):
    layout = ctx.actions.declare_directory(ctx.label.name)
    ctx.actions.run(
        arguments = [ctx.file.program.path, layout.path],
        executable = ctx.file._script,
        inputs = [ctx.file.program],
        outputs = [layout],
        use_default_shell_env = True,
    )
    return [DefaultInfo(files = depset([layout]))]

_image = rule(
    implementation = _image_impl,
    attrs = {
        "program": attr.label(allow_single_file = True, mandatory = True),
        "_script": attr.label(allow_single_file = True, default = ":image.sh"),
    },
)

def image(name, program):
    """An OCI image layout with one file. `<name>.digest` is a file with the digest of its manifest."""
    _image(name = name, program = program)
    native.genrule(
        name = name + ".digest",
        srcs = [name],
        outs = [name + ".sha256"],
        cmd = "grep -o 'sha256:[0-9a-f]*' $(location {})/index.json > $@".format(name),
    )

def _push_impl(ctx):
    executable = ctx.actions.declare_file(ctx.label.name + ".sh")
    ctx.actions.expand_template(
        is_executable = True,
        output = executable,
        substitutions = {"@IMAGE@": ctx.file.image.short_path},
        template = ctx.file._script,
    )
    return [DefaultInfo(executable = executable, runfiles = ctx.runfiles([ctx.file.image]))]

push = rule(
    implementation = _push_impl,
    attrs = {
        "image": attr.label(allow_single_file = True, mandatory = True),
        "_script": attr.label(allow_single_file = True, default = ":push.sh"),
    },
    doc = "Pushes an image by its digest. The only argument is HOST/REPOSITORY.",
    executable = True,
)
