"""The machine that Bazel runs on."""

visibility(["//tf/..."])

# Bazel has Java's names of processors, and platforms have Go's.
_ARCHITECTURES = {"aarch64": "arm64", "x86_64": "amd64"}

def host_platform(os):
    """The platform of this machine, such as `linux_amd64`. `os` is that of a context."""
    name = os.name.lower()
    system = "darwin" if name.startswith("mac") else name.partition(" ")[0]
    return "{}_{}".format(system, _ARCHITECTURES.get(os.arch, os.arch))
