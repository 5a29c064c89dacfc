"""Describes the build configuration, so that //tf:roots can compare its own with the one in which it builds the roots."""

visibility(["//tf/..."])

# The value of the attribute `stamped`.
STAMPED = select({Label("//tf/private/rules:stamp"): True, "//conditions:default": False})

_BUILTIN_VARIABLES = ["BINDIR", "COMPILATION_MODE", "GENDIR", "TARGET_CPU"]

CONFIGURATION_ATTRS = {"stamped": attr.bool(doc = "The value of `--stamp`, which only a select() can read.")}

def describe_configuration(ctx, more = {}):
    """Declares the files that `ReadInvocation` of tools/internal/targets/run/rollout/graph reads.

    Args:
        ctx: the context of a rule with `CONFIGURATION_ATTRS` and the fragment `platform`.
        more: further members of the description.

    Returns:
        A struct with the files `description` and `status`.
    """

    # The identifier covers every option, but needs Bazel 8.5. These settings are known to all releases.
    settings = {"--define=" + name: value for name, value in ctx.var.items() if name not in _BUILTIN_VARIABLES}
    settings |= {"--action_env=" + name: value for name, value in ctx.configuration.default_shell_env.items()}
    settings |= {
        "--compilation_mode": ctx.var["COMPILATION_MODE"],
        "--cpu": ctx.var["TARGET_CPU"],
        "--features": [ctx.features, ctx.disabled_features],
        "--platforms": ctx.fragments.platform.platform,
        "--stamp": ctx.attr.stamped,
    }
    description = ctx.actions.declare_file(ctx.label.name + ".configuration.json")
    ctx.actions.write(description, json.encode(more | {
        "id": getattr(ctx.configuration, "short_id", ""),
        "is_tool": "-exec" in ctx.bin_dir.path,
        "settings": {name: str(hash(str(value))) for name, value in settings.items()},  # a value may be a secret
    }))

    # --embed_label and --workspace_status_command are not a part of the configuration. The next build replaces the original.
    status = ctx.actions.declare_file(ctx.label.name + ".status.txt")
    ctx.actions.expand_template(template = ctx.info_file, output = status, substitutions = {})
    return struct(description = description, status = status)

def _configuration_probe_impl(ctx):
    files = describe_configuration(ctx)
    return [DefaultInfo(files = depset([files.description, files.status]))]

configuration_probe = rule(
    implementation = _configuration_probe_impl,
    attrs = CONFIGURATION_ATTRS,
    doc = "What //tf:roots builds to learn the configuration that the roots will get.",
    fragments = ["platform"],
)
