"""The programs that `with_mirror` and a bundle have besides the default terraform or tofu."""

load(":on_demand.bzl", "if_on_demand")

visibility("public")  # loaded by generated repositories

FurtherProgramInfo = provider(
    doc = "One program for one platform.",
    fields = {
        "described": "as stage.Program reads it, in a dict",
        "stamp": "at the top of its repository; None if it is unavailable, or is fetched on demand",
    },
)

def _further_program_impl(ctx):
    described = json.decode(ctx.attr.described) | {"repository": ctx.attr.repository}
    return [FurtherProgramInfo(described = described, stamp = ctx.file.stamp)]

_further_program = rule(
    implementation = _further_program_impl,
    attrs = {"described": attr.string(), "repository": attr.string(), "stamp": attr.label(allow_single_file = True)},
)

def tf_further_program(name, stamp = None, archive_stamp = None, **kwargs):
    """Declares NAME for `with_mirror`, and NAME/archive for the bundle. On demand, NAME only names its repository.

    Args:
        name: name of the target.
        stamp: that of the unpacked program, unless it is unavailable.
        archive_stamp: likewise, that of its archive.
        **kwargs: `described`, as JSON, and common attributes.
    """
    repository = native.package_relative_label(stamp).repo_name if stamp else ""
    _further_program(name = name, repository = if_on_demand(repository, ""), stamp = if_on_demand(None, stamp), **kwargs)
    _further_program(name = name + "/archive", stamp = archive_stamp, **kwargs)
