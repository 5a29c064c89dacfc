"""Repositories of the helper, `tfmirror`: a binary that somebody has built, or one that is built here."""

load("//tf/private:netrc.bzl", "netrc_auth")
load("//tf/private:run_helper.bzl", "environment_advice")
load(":repo_metadata.bzl", "repo_metadata")

visibility(["//tf/..."])

_SOURCES = ["tools/tfmirror", "tools/internal"]

_ARCHIVE = "tfmirror.tar.gz"

_NOT_DOWNLOADED = """cannot download tfmirror, the helper of rules_tf_mirror, from {url}.
See Bazel's warning above. If there is none, a remote downloader failed or --downloader_config blocks the URL.
* In an air-gapped network, copy the file to an internal server and rewrite its URL with --downloader_config,
  or put it in a --distdir directory.
* To use your own build, add to MODULE.bazel:
  tfmirror = use_extension("@rules_tf_mirror//tf:extensions.bzl", "tfmirror")
  tfmirror.local(binary = "//tools:tfmirror", platform = "{platform}")
  The directory needs a BUILD.bazel with exports_files(["tfmirror"])."""

_NOT_RUNNING = """tfmirror.local: {binary} cannot be run.
Found: {problem}
Expected an executable built for {platform}."""

_NO_GO = """building tfmirror, the helper of rules_tf_mirror, needs Go {version} or newer on PATH.
Install it from https://go.dev/dl/ and run the command again. Or supply a binary with tfmirror.local."""

_FAILED = """cannot build tfmirror, the helper of rules_tf_mirror, with {go}:

{stderr}

If Go is older than {version}: install a newer one from https://go.dev/dl/ and put it first on PATH.
If modules could not be downloaded: set GOPROXY, or run `go mod download` in {root} once while online."""

_BUILD = """exports_files(glob(["tfmirror*"]), visibility = ["//visibility:public"])

# What can be run, which on Windows is known by its extension.
filegroup(
    name = "executable",
    srcs = ["{}"],
    visibility = ["//visibility:public"],
)
"""

# The same label on every platform. A symlink would be absolute, and dangle once the repository moves into a cache.
_ALIAS = """
alias(
    name = "tfmirror",
    actual = "tfmirror.exe",
    visibility = ["//visibility:public"],
)
"""

# What `go build` gets besides the environment of the client, from which it has GOPROXY and the like.
_ENVIRONMENT = {
    "CGO_ENABLED": "0",
    "GOARCH": "",  # that of this machine
    "GOFLAGS": "-mod=readonly",
    "GOOS": "",
    "GOTOOLCHAIN": "local",
    "GOWORK": "off",
}

def _program(system):
    return "tfmirror.exe" if system.startswith("windows") else "tfmirror"

def _finish(repository_ctx, program, reproducible):
    """Declares the program, which is in the repository now."""
    repository_ctx.file("BUILD.bazel", _BUILD.format(program) + ("" if program == "tfmirror" else _ALIAS), executable = False)
    return repo_metadata(repository_ctx, reproducible)

def _local_binary_repo_impl(repository_ctx):
    attr = repository_ctx.attr
    program = _program(attr.platform)
    binary = repository_ctx.path(attr.binary)
    repository_ctx.watch(binary)
    repository_ctx.symlink(binary, program)
    if attr.runs_here:
        result = repository_ctx.execute([repository_ctx.path(program), "--version"])
        if result.return_code != 0:
            problem = result.stderr.strip() or "exit code {}".format(result.return_code)
            fail(_NOT_RUNNING.format(binary = attr.binary, platform = attr.platform, problem = problem))
    return _finish(repository_ctx, program, reproducible = False)

local_binary_repo = repository_rule(
    implementation = _local_binary_repo_impl,
    attrs = {
        "binary": attr.label(mandatory = True),
        "platform": attr.string(mandatory = True),
        "runs_here": attr.bool(doc = "Whether it is for the machine that Bazel runs on."),
    },
    doc = "Links the helper that `tfmirror.local` names.",
    local = True,  # an absolute symlink must not be cached or vendored
)

def _binary_repo_impl(repository_ctx):
    attr = repository_ctx.attr
    program = _program(attr.platform)
    repository_ctx.report_progress("Downloading tfmirror")
    result = repository_ctx.download(
        url = [attr.url],
        output = _ARCHIVE,
        sha256 = attr.sha256,
        allow_fail = True,
        auth = netrc_auth(repository_ctx, [attr.url]),
    )
    if not result.success:
        fail("\n".join([_NOT_DOWNLOADED.format(platform = attr.platform, url = attr.url)] + environment_advice(repository_ctx)))
    repository_ctx.extract(_ARCHIVE)
    repository_ctx.delete(_ARCHIVE)
    return _finish(repository_ctx, program, reproducible = True)

binary_repo = repository_rule(
    implementation = _binary_repo_impl,
    attrs = {
        "platform": attr.string(mandatory = True),
        "sha256": attr.string(doc = "Of the archive at `url`."),
        "url": attr.string(doc = "An archive with the helper."),
    },
    doc = "The prebuilt helper of a release.",
)

def _scratch_caches(repository_ctx):
    """Variables that put Go's caches into the repository. Without a home directory Go has no default for them."""
    caches = {name: str(repository_ctx.path("scratch/" + name)) for name in ["GOCACHE", "GOPATH"] if name not in repository_ctx.os.environ}
    return caches | {"GOFLAGS": _ENVIRONMENT["GOFLAGS"] + " -modcacherw"}

def _source_repo_impl(repository_ctx):
    go_mod = repository_ctx.path(Label("//:go.mod"))
    root = go_mod.dirname

    # No more than what is compiled: this module's other files change all the time while it is worked on.
    repository_ctx.watch(go_mod)
    repository_ctx.watch(root.get_child("go.sum"))
    for directory in _SOURCES:
        repository_ctx.watch_tree(root.get_child(*directory.split("/")))

    version = repository_ctx.read(go_mod, watch = "no").partition("\ngo ")[2].partition("\n")[0]
    go = repository_ctx.which("go")
    if not go:
        fail(_NO_GO.format(version = version))
    program = _program(repository_ctx.os.name.lower())
    advice = environment_advice(repository_ctx, "GOPROXY")
    repository_ctx.report_progress("Building tfmirror")
    result = repository_ctx.execute(
        [go, "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", repository_ctx.path(program), "./tools/tfmirror"],
        environment = _ENVIRONMENT | (_scratch_caches(repository_ctx) if advice else {}),
        timeout = 1800,
        working_directory = str(root),
    )
    repository_ctx.delete("scratch")
    if result.return_code != 0:
        failure = _FAILED.format(go = go, root = root, stderr = (result.stderr or result.stdout).strip(), version = version)
        fail("\n".join([failure] + advice))

    # The result depends on the Go of this machine.
    return _finish(repository_ctx, program, reproducible = False)

source_repo = repository_rule(
    implementation = _source_repo_impl,
    doc = """The helper, built by `go build` from this module's own sources for the machine that Bazel runs on. With
rules_go, every user's build would ask for Go's release index.""",
)
