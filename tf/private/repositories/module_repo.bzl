"""The repository of a remote module's package. Bazel downloads it when a target needs it."""

load("//tf/private:netrc.bzl", "netrc_auth")
load("//tf/private:run_helper.bzl", "REQUEST", "run_helper")
load(":package_repo.bzl", "take_fetched")
load(":repo_metadata.bzl", "repo_metadata")

visibility(["//tf/..."])

_BUILD = """load("{rules}", "tf_remote_module")

package(default_visibility = ["//visibility:public"])

exports_files(["module", "module.json"])

tf_remote_module(
    name = "package",
    archive = {archive},
    package = {package},
    stamp = "module.json",
)
"""

# Modules are shared by all that call them, so nobody may write to their files. Folders stay as they are: Bazel removes
# them some day. This also prints each link and where it leads.
_PROTECT = """find module -type f -exec chmod a-w {} +
find module -type l -exec sh -c 'for link; do echo "$link" && readlink "$link"; done' sh {} +"""

def _cut_links(repository_ctx, lines):
    """Makes links that lead out of the package files that hold their target, as the content hash has them."""
    top = str(repository_ctx.path("module").realpath) + "/"
    outside = {}
    for i in range(0, len(lines), 2):
        path = repository_ctx.path(lines[i])
        target = lines[i + 1]
        if target.startswith("/") or not path.exists or not (str(path.realpath) + "/").startswith(top):
            outside[lines[i]] = target
    if outside:
        repository_ctx.execute(["rm", "--"] + outside.keys())
    for link, target in outside.items():
        repository_ctx.file(link, target, executable = False, legacy_utf8 = False)

def _run_helper(repository_ctx, package, arguments):
    attr = repository_ctx.attr
    request = json.decode(attr.request) | {
        "facts": {"module/package/" + attr.package_name: package},
        "providers": [],
    }
    problem = run_helper(repository_ctx, repository_ctx.workspace_root, "module", request, arguments)
    repository_ctx.delete(REQUEST)
    if problem:
        fail("{}: {}".format(attr.package_name, problem))

def _fetch(repository_ctx, package):
    """Gets the archive through the helper, which has git, credentials and fresh links. Returns the fact of what it got."""
    _run_helper(repository_ctx, package, ["--archives", "fetched", "--fetch", repository_ctx.attr.package_name])
    if not repository_ctx.path("fetched/" + package["sha256"]).exists:
        # The recorded archive is unavailable, so the helper has packed the same files and verified their content.
        package = package | {"sha256": repository_ctx.path("fetched").readdir()[0].basename, "strip_prefix": "module", "type": "tar"}
    take_fetched(repository_ctx, package["sha256"], "archive." + package["type"], package["sha256"])
    return package

def _module_repo_impl(repository_ctx):
    package = json.decode(repository_ctx.attr.package)
    archive = "archive." + package["type"]
    urls = [package["download_url"]] if "download_url" in package and not package.get("ephemeral") else []
    result = repository_ctx.download(
        url = urls,  # without one Bazel asks only its caches
        output = archive,
        sha256 = package["sha256"],
        allow_fail = True,
        # Archives of git hosts were found to be public.
        auth = {} if "commit" in package else netrc_auth(repository_ctx, urls),
    )
    if not result.success:
        package = _fetch(repository_ctx, package)
        repository_ctx.delete("archive." + package["type"])  # it may be a link
        archive = "fetched/" + package["sha256"]

    # The check of the lockfile may have confirmed only the content hash, so the helper compares the files with it.
    _run_helper(repository_ctx, package, ["--extract", repository_ctx.attr.package_name, "--from", archive, "--to", "module"])
    if not repository_ctx.os.name.lower().startswith("windows"):
        result = repository_ctx.execute(["sh", "-c", _PROTECT])
        if result.return_code != 0:
            fail("cannot protect the files of {}: {}".format(repository_ctx.attr.package_name, result.stderr.strip()))
        _cut_links(repository_ctx, result.stdout.splitlines())
    stamp = json.encode({"content": package["content"], "name": repository_ctx.attr.package_name})
    repository_ctx.file("module.json", stamp + "\n", executable = False)
    repository_ctx.file("BUILD.bazel", _BUILD.format(
        archive = repr(archive),
        package = repr(json.encode(package)),
        rules = Label("//tf/private/rules:mirror.bzl"),
    ), executable = False, legacy_utf8 = False)
    return repo_metadata(repository_ctx)

module_repo = repository_rule(
    implementation = _module_repo_impl,
    # Only what the content depends on: a change of anything here fetches the package again.
    attrs = {
        "package": attr.string(doc = "The `module/package/` fact, as JSON."),
        "package_name": attr.string(doc = "The name of the package in facts."),
        "request": attr.string(doc = "What the helper needs to know to fetch it, as JSON."),
    },
    doc = "One version of a remote module: its archive, and for rules of users its files in the directory `module`.",
)
