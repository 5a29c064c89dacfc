"""The tags of the extension `tfmirror`."""

visibility(["//tf/..."])

local = tag_class(
    attrs = {
        "binary": attr.label(
            allow_single_file = True,
            doc = "The program, such as `//tools:tfmirror_linux_amd64`. The file must be executable.",
            mandatory = True,
        ),
        "platform": attr.string(
            doc = "What it runs on, such as `linux_amd64`. For other platforms the release's own helper is used.",
            mandatory = True,
        ),
    },
    doc = """A helper that you have built, in place of the one that belongs to the release. Root module only. The tag is
of an extension of its own: `use_extension("@rules_tf_mirror//tf:extensions.bzl", "tfmirror")`.""",
)
