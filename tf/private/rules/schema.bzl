"""Records the schema of each provider package once, for the tests of all modules. See docs/targets/tests.md#large-providers."""

load(":launcher.bzl", "HOST_HELPER")
load(":providers.bzl", "TfPackageInfo")

visibility(["//tf/..."])

SchemaInfo = provider(doc = "The recorded schema of a package.", fields = {"file": "File: empty if the package is unsuitable."})
SchemaCacheInfo = provider(doc = "The value of `//tf:schema_cache`.", fields = {"enabled": "bool"})

schema_cache_flag = rule(
    implementation = lambda ctx: [SchemaCacheInfo(enabled = ctx.build_setting_value)],
    build_setting = config.bool(flag = True),
    doc = "Whether `.validate` and `.test` use recorded provider schemas.",
)

def package_inputs(ctx, packages):
    """What an action declares to read packages.

    Bazel 9, which added map_directory, tracks source directories and may leave undeclared ones in a remote cache. Earlier
    versions warn about each one, so there the stamp stands for the directory beside it.
    """
    tracks_directories = hasattr(ctx.actions, "map_directory")
    return [package.stamp for package in packages] + [package.directory for package in packages if tracks_directories]

def plugin_network(is_macos):
    """The execution requirements of an action that starts plugins and needs no network.

    Without a network, the macOS sandbox also denies the Unix sockets of plugins (bazelbuild/bazel#30865). There the action
    requests it, which overrides --sandbox_default_allow_network=false.
    """
    return {"requires-network" if is_macos else "block-network": "1"}

def _schema_aspect_impl(target, ctx):
    if TfPackageInfo not in target:  # the mirror omits it
        return []
    package = target[TfPackageInfo]
    source = "/".join([package.host, package.namespace, package.type])
    out = ctx.actions.declare_file(ctx.label.name + ".schema")
    ctx.actions.run(
        arguments = ["schema", "--source", source, "--stamp", package.stamp.path, "--out", out.path],
        executable = ctx.file._helper,
        # The helper is the host's.
        execution_requirements = {"no-remote-exec": "1"} | plugin_network(package.platform.startswith("darwin")),
        inputs = package_inputs(ctx, [package]),
        mnemonic = "TfSchema",
        outputs = [out],
        progress_message = "Recording the schema of {} {}".format(source, package.version),
        toolchain = None,
    )
    return [SchemaInfo(file = out)]

# An aspect rather than an action of tf_package, so that building only a mirror does not require the helper.
schema_aspect = aspect(implementation = _schema_aspect_impl, attrs = {"_helper": HOST_HELPER})
