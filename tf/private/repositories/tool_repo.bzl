"""The repository of one program, such as terraform. Bazel downloads it when a target needs it, and never before."""

load("//tf/private:advice.bzl", "LOCK_TARGET_ATTR")
load(":package_repo.bzl", "download_package", "keep_archive")
load(":repo_metadata.bzl", "repo_metadata")
load(":unpack.bzl", "BAD_PACKAGE", "TAIL", "unpack", "untar")

visibility(["//tf/..."])

_BUILD = """exports_files(["package.json"])

filegroup(
    name = "program",
    srcs = [{}],
    visibility = ["//visibility:public"],
)
"""

def program_file(tool, platform):
    """The name of a tool's executable in its package."""
    name = "terragrunt_" + platform if tool == "terragrunt" else tool.rpartition("/")[2]
    return name + (".exe" if platform.startswith("windows_") else "")

def _title(attr):
    return "{} {} for {}".format(attr.tool, attr.version, attr.platform)

def _download(repository_ctx):
    attr = repository_ctx.attr
    problem = download_package(repository_ctx, [attr.url], attr.sha256)
    if problem:
        fail("{}: {}".format(_title(attr), problem))

def _tool_archive_repo_impl(repository_ctx):
    _download(repository_ctx)
    return keep_archive(repository_ctx, repository_ctx.attr.sha256)

def _tool_repo_impl(repository_ctx):
    attr = repository_ctx.attr
    _download(repository_ctx)
    program = program_file(attr.tool, attr.platform)
    if attr.url.endswith(".tar.gz"):
        problem = untar(repository_ctx, "bin", program)
    else:
        problem = unpack(repository_ctx, "bin", program, exact = True)
        repository_ctx.delete(TAIL)
    if problem:
        fail(BAD_PACKAGE.format(_title(attr), problem))
    repository_ctx.file("package.json", json.encode({"sha256": attr.sha256}) + "\n", executable = False)
    repository_ctx.file("BUILD.bazel", _BUILD.format(repr("bin/" + program)), executable = False)
    return repo_metadata(repository_ctx)

_ATTRS = {
    "lock_target": LOCK_TARGET_ATTR,
    "platform": attr.string(),
    "sha256": attr.string(),
    "tool": attr.string(doc = "Name of the tool. Its last part is that of the program."),
    "url": attr.string(),
    "version": attr.string(),
}

tool_repo = repository_rule(
    implementation = _tool_repo_impl,
    attrs = _ATTRS,
    doc = "One program, unpacked.",
)

tool_archive_repo = repository_rule(
    implementation = _tool_archive_repo_impl,
    attrs = _ATTRS,
    doc = "The package of terraform, tofu, Terragrunt or TFLint, as it was downloaded.",
)
