"""The tags of the extension `tfmirror`."""

visibility(["//tf/..."])

cached = tag_class(
    attrs = {
        "go": attr.string(
            doc = "The Go version that built the binaries, such as `go1.27.5`. Only this version can fill the cache.",
            mandatory = True,
        ),
        "sha256": attr.string_dict(
            doc = "The binary's checksum for each platform. On an unlisted platform, it is compiled in every new output base.",
            mandatory = True,
        ),
        "sources": attr.string(
            doc = "The digest of the binary's sources. If the sources of rules_tf_mirror differ, the checksums are ignored.",
            mandatory = True,
        ),
        "url": attr.string(doc = """The URL of a directory that hosts the binaries. Without it, Go is required whenever the cache lacks
the binary."""),
    },
    doc = """Records the checksums of the `tfmirror` binary, so that it is compiled only once for each repository cache. `tools/install`
writes this tag. A release's prebuilt binaries and `tfmirror.local` take precedence.""",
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
    doc = """Uses your own build of `tfmirror`. Both `tfmirror` tags belong to a separate extension:
`use_extension("@rules_tf_mirror//tf:extensions.bzl", "tfmirror")`.""",
)
