"""The extension `tfmirror`. It has the helper program, for this machine and for machines that run tests.

    @tfmirror_host//:tfmirror    for the machine that Bazel runs on
    @tfmirror_optional           the same, but only if it needs no download and no build
    @tfmirror_toolchains//:all   for all platforms that there is one for

A release has prebuilt ones. On other systems, and in git, the helper is built from source, and with
`tfmirror.cached` only once per repository cache. Nothing is downloaded or built before something needs it.
"""

load("//tf/private:host.bzl", "host_platform")
load("//tf/private:prebuilt.bzl", "PREBUILT")
load("//tf/private/repositories:build_file.bzl", "constraint_values", "target_text", "toolchain")
load("//tf/private/repositories:helper_repo.bzl", "binary_repo", "local_binary_repo", "source_repo")
load("//tf/private/repositories:optional_helper_repo.bzl", "optional_helper_repo")
load("//tf/private/repositories:repo_metadata.bzl", "repo_metadata")
load(":helper_tags.bzl", "cached", "local")

visibility(["//tf/..."])

_NO_PLATFORM = """tfmirror.{}: invalid platform "{}". Expected <os>_<arch>, such as "linux_amd64"."""

_LOCAL_TWICE = """tfmirror.local names two binaries for {}: {} and {}. Keep one."""

_CACHED_TWICE = "MODULE.bazel has more than one tfmirror.cached tag. Run tools/install of rules_tf_mirror again, which keeps one."

_NO_CHECKSUM = """tfmirror.cached: invalid checksum "{}". Expected 64 hexadecimal digits. Run tools/install of rules_tf_mirror again."""

def _local_binaries(modules, host):
    """Returns {"binary": label} for each platform in the root module's `tfmirror.local` tags. Fails for a bad or repeated platform."""
    binaries = {}
    for module in modules:
        for tag in module.tags.local if module.is_root else []:
            if tag.platform != host and not constraint_values(tag.platform):
                fail(_NO_PLATFORM.format("local", tag.platform))
            if tag.platform in binaries:
                fail(_LOCAL_TWICE.format(tag.platform, binaries[tag.platform]["binary"], tag.binary))
            binaries[tag.platform] = {"binary": tag.binary}
    return binaries

def _cached_tag(modules, host):
    """Returns the root module's `tfmirror.cached` tag, or None. Fails for several tags, and for an invalid platform or checksum."""
    tags = [tag for module in modules if module.is_root for tag in module.tags.cached]
    if not tags:
        return None
    if len(tags) > 1:
        fail(_CACHED_TWICE)
    tag = tags[0]
    for platform in tag.sha256:
        if platform != host and not constraint_values(platform):
            fail(_NO_PLATFORM.format("cached", platform))
    for checksum in [tag.sources] + tag.sha256.values():
        if len(checksum) != 64 or checksum.strip("0123456789abcdef"):
            fail(_NO_CHECKSUM.format(checksum))
    return tag

def _compiled_helpers(tag, host):
    """The attributes of `source_repo` for each platform that a `cached` tag records, and for the host."""
    if not tag:
        return {host: {}}
    helpers = {host: {"go": tag.go, "sources": tag.sources}}
    for platform, sha256 in tag.sha256.items():
        url = "{}/tfmirror-{}-{}".format(tag.url, platform, sha256[:12]) if tag.url else ""
        helpers[platform] = {"go": tag.go, "sha256": sha256, "sources": tag.sources, "url": url}
    return helpers

def _tfmirror_impl(module_ctx):
    """Declares a repository with the helper for each platform, and their toolchains. A local binary wins, then a prebuilt one."""
    host = host_platform(module_ctx.os)
    toolchains = {}
    compiled = _compiled_helpers(_cached_tag(module_ctx.modules, host), host)
    helpers = compiled | PREBUILT | _local_binaries(module_ctx.modules, host)
    identity = {name: value for name, value in helpers[host].items() if name in ["binary", "sha256", "sources"]}
    optional_helper_repo(name = "tfmirror_optional", **identity)
    for platform, helper in helpers.items():
        name = "tfmirror_host" if platform == host else "tfmirror_" + platform
        if "binary" in helper:
            local_binary_repo(name = name, platform = platform, runs_here = platform == host, **helper)
        elif platform in PREBUILT:
            binary_repo(name = name, platform = platform, **helper)
        else:
            source_repo(name = name, platform = platform, **helper)

        # The toolchain for all other platforms covers a host that Bazel has no name for.
        if constraint_values(platform):
            toolchains[platform] = name
    _toolchains_repo(name = "tfmirror_toolchains", helpers = toolchains)
    return module_ctx.extension_metadata(reproducible = True)

tfmirror = module_extension(
    implementation = _tfmirror_impl,
    arch_dependent = True,
    doc = "Provides the tfmirror helper. `tools/install` writes its `cached` tag; `local` supplies your own binaries.",
    os_dependent = True,
    tag_classes = {"cached": cached, "local": local},
)

def helpers_build(helpers):
    """Returns the BUILD file that has a toolchain for each platform's helper, and the host's helper for all other platforms.

    Args:
        helpers: names of repositories by platform.

    Returns:
        Text.
    """
    blocks = [
        'load("{}", "helper_toolchain")'.format(Label("//tf/private/rules:helper_toolchain.bzl")),
        'package(default_visibility = ["//visibility:public"])',
    ]
    for platform, name in helpers.items():
        blocks.append(target_text("helper_toolchain", name = platform, program = "@{}//:executable".format(name)))
        blocks += toolchain("toolchain_" + platform, "helper_toolchain_type", ":" + platform, platform)

    # For all other platforms, such as that of a board: nothing will run there, but a build of //... must not fail. Its
    # name is the last one, because Bazel tries toolchains in the order of their names.
    blocks.append(target_text("helper_toolchain", name = "host", program = "@tfmirror_host//:executable"))
    blocks += toolchain("zz_host", "helper_toolchain_type", ":host")
    return "\n\n".join(blocks) + "\n"

def _toolchains_repo_impl(repository_ctx):
    repository_ctx.file("BUILD.bazel", helpers_build(repository_ctx.attr.helpers), executable = False)
    return repo_metadata(repository_ctx)

_toolchains_repo = repository_rule(
    implementation = _toolchains_repo_impl,
    attrs = {"helpers": attr.string_dict(doc = "Names of repositories by platform.")},
    doc = "A toolchain for each helper.",
)
