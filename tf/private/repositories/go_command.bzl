"""Finds the Go that compiles the helper, and its environment."""

load("//tf/private:run_helper.bzl", "environment_advice")

visibility(["//tf/..."])

# What `go build` gets besides the environment of the client, from which it has GOPROXY and the like.
_ENVIRONMENT = {
    "CGO_ENABLED": "0",
    "GO111MODULE": "on",
    "GOAMD64": "v1",
    "GOARCH": "",  # that of this machine
    "GOARM64": "v8.0",
    "GOFIPS140": "off",
    "GOFLAGS": "-mod=readonly",
    "GOGC": "400",  # faster, with the same output; the linker, which is the peak, takes a tenth more memory
    "GOOS": "",
    "GOTOOLCHAIN": "local",
    "GOWORK": "off",
}

def _scratch_caches(repository_ctx):
    """Variables that put Go's caches into the repository. Without a home directory Go has no default for them."""
    caches = {name: str(repository_ctx.path("scratch/" + name)) for name in ["GOCACHE", "GOPATH"] if name not in repository_ctx.os.environ}
    return caches | {"GOFLAGS": _ENVIRONMENT["GOFLAGS"] + " -modcacherw"}

def go_environment(repository_ctx):
    """The variables for the installed Go."""
    return _ENVIRONMENT | (_scratch_caches(repository_ctx) if environment_advice(repository_ctx) else {})

def go_setting(repository_ctx, go, name, environment, directory = ""):
    """What `go env` prints for a name. Empty if it fails."""
    result = repository_ctx.execute([go, "env", name], environment = environment, working_directory = directory)
    return result.stdout.strip() if result.return_code == 0 else ""

def find_go(repository_ctx):
    """Finds the go command to compile with.

    Args:
        repository_ctx: the context of the repository.

    Returns:
        Its path, or None.
    """
    go = repository_ctx.which("go")
    environment = go_environment(repository_ctx)
    if not go or go_setting(repository_ctx, go, "GOROOT", environment):
        return go

    # A shim of asdf or mise selects a Go by the working directory, and may have one only for the workspace.
    go_root = go_setting(repository_ctx, go, "GOROOT", environment, str(repository_ctx.workspace_root))
    return go_root + "/bin/go" if go_root else go

def select_toolchain(repository_ctx, go):
    """Selects the recorded version of Go, if Go may switch to it and can, and otherwise the installed one.

    Args:
        repository_ctx: the context of the repository.
        go: as `find_go` returns it.

    Returns:
        The environment in which `go` is that version.
    """
    installed = go_environment(repository_ctx)
    recorded = installed | {"GOTOOLCHAIN": repository_ctx.attr.go}
    setting = go_setting(repository_ctx, go, "GOTOOLCHAIN", {name: value for name, value in installed.items() if name != "GOTOOLCHAIN"})
    if setting.endswith("auto") and go_setting(repository_ctx, go, "GOVERSION", recorded):
        return recorded
    return installed
