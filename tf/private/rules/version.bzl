"""The flag `//tf:version`: which of the pinned versions of terraform or tofu a target uses."""

visibility(["//tf/..."])

_FLAG = "//tf:version"

VersionInfo = provider(doc = "The value of `//tf:version`.", fields = {"version": "string"})

version_flag = rule(
    implementation = lambda ctx: [VersionInfo(version = ctx.build_setting_value)],
    build_setting = config.string(flag = True),
    doc = "A version as `version` or `other_versions` of tf.download has it. Empty: the one in `version`.",
)

version_transition = transition(
    implementation = lambda settings, attr: {_FLAG: attr.version or settings[_FLAG]},
    inputs = [_FLAG],
    outputs = [_FLAG],
)

# For rules whose `cfg` is `version_transition`.
VERSION_ATTRS = {
    "version": attr.string(doc = "The version of terraform or tofu, if not the default."),
    "_allowlist_function_transition": attr.label(
        default = Label("@bazel_tools//tools/allowlists/function_transition_allowlist"),
    ),
}
