"""The tags of the extension `tfmirror`."""

visibility(["//tf/..."])

cached = tag_class(
    attrs = {
        "go": attr.string(
            doc = "The version of Go that built the binaries, such as `go1.26.8`. Only this version can fill the cache.",
            mandatory = True,
        ),
        "sha256": attr.string_dict(
            doc = "The checksum of the binary for each platform. On other platforms, every new output base compiles it.",
            mandatory = True,
        ),
        "sources": attr.string(
            doc = "The digest of its sources. If the module has other sources, the checksums are ignored.",
            mandatory = True,
        ),
        "url": attr.string(doc = "The URL of a directory that hosts the binaries. Without it, a cache miss needs Go."),
    },
    doc = """Records the checksums of `tfmirror`, so that it is compiled once per repository cache. `tools/install` writes this tag.
Root module only. A release's prebuilt binaries and `tfmirror.local` take precedence.""",
)

local = tag_class(
    attrs = {
        "binary": attr.label(
            allow_single_file = True,
            doc = "The executable, such as `//tools:tfmirror_linux_amd64`.",
            mandatory = True,
        ),
        "platform": attr.string(
            doc = "The platform that it runs on, such as `linux_amd64`. Other platforms use the default binary.",
            mandatory = True,
        ),
    },
    doc = """Uses your own build of `tfmirror`. Root module only. The tag belongs to a separate extension:
`use_extension("@rules_tf_mirror//tf:extensions.bzl", "tfmirror")`.""",
)
