"""The tags of the extension `tfmirror`."""

visibility(["//tf/..."])

local = tag_class(
    attrs = {
        "binary": attr.label(
            allow_single_file = True,
            doc = "The executable, such as `//tools:tfmirror_linux_amd64`.",
            mandatory = True,
        ),
        "platform": attr.string(
            doc = "The platform that it runs on, such as `linux_amd64`. Other platforms use the default helper.",
            mandatory = True,
        ),
    },
    doc = """Uses your own build of the helper. Root module only. The tag belongs to a separate extension:
`use_extension("@rules_tf_mirror//tf:extensions.bzl", "tfmirror")`.""",
)
