"""The rules behind `tf_providers_lock` and `tf_requirements_test`."""

load("//tf/private:facts.bzl", "EXTENSION_ID")
load(":launcher.bzl", "HELPER_TOOLCHAIN", "HOST_HELPER", "launcher", "runfile")
load(":module.bzl", "transitive", "versions_of")
load(":providers.bzl", "TfModuleInfo")

visibility(["//tf/..."])

_MANIFEST = attr.label(allow_single_file = True, default = Label("@tf_toolchains//:manifest.json"))
_MODULES = attr.label(allow_single_file = True, default = Label("@tf_toolchains//:modules.json"))

def _below_package(ctx, attribute, path):
    """The path below the workspace of what an attribute names. "." is the directory of the package itself."""
    package = ctx.label.package
    if path == ".":
        return package or "."
    if "\\" in path or ":" in path or any([part in ("", ".", "..") for part in path.split("/")]):
        fail('{} = "{}" must be a path below this package, with forward slashes; labels and ".." are not allowed.'.format(attribute, path))
    return "{}/{}".format(package, path) if package else path

def _is_pattern(requirement):
    return requirement.rpartition("/")[2] == "..."

def _lock_file(requirement):
    """The path of a root module's dependency lock. A single file stands for its directory. The helper expands a pattern."""
    if requirement.endswith((".tf", ".tf.json", ".tofu", ".tofu.json")):
        requirement = requirement.rpartition("/")[0] or "."
    return requirement + "/.terraform.lock.hcl"

def _providers_lock_impl(ctx):
    if not ctx.attr.requirements and (ctx.attr.lock_files or ctx.attr.mirror_json):
        fail("{} needs root modules. List them in {}, for example:\n    requirements = [\"live/prod\"],".format(
            "lock_files" if ctx.attr.lock_files else "mirror_json",
            ctx.label,
        ))
    has_paths = not all([_is_pattern(path) for path in ctx.attr.requirements])
    if has_paths and not (ctx.attr.lock_files or ctx.attr.mirror_json):
        fail("requirements alone has no effect. Add one of these lines to {}, or both:\n".format(ctx.label) +
             "    lock_files = True,  # to write a .terraform.lock.hcl for each root module\n" +
             "    mirror_json = \"providers.json\",  # to list their providers and modules in this file")
    args = [
        "lock",
        "--manifest",
        {"runfile": runfile(ctx.file._manifest)},
        "--lockfile",
        {"workspace": "MODULE.bazel.lock"},
        "--extension",
        EXTENSION_ID,
        "--target",
        "//{}:{}".format(ctx.label.package, ctx.label.name),
    ]
    requirements = [_below_package(ctx, "requirements", path) for path in ctx.attr.requirements]
    if ctx.attr.mirror_json:
        args += ["--gather", {"workspace": _below_package(ctx, "mirror_json", ctx.attr.mirror_json)}]
        for path in requirements:
            args += ["--requirement", {"workspace": path}]
    if ctx.attr.lock_files:
        for path in {_lock_file(path): None for path in requirements}:
            args += ["--dependency-lock", {"workspace": path}]
    return launcher(ctx, ctx.file._helper, {"args": args}, [ctx.file._manifest])

providers_lock = rule(
    implementation = _providers_lock_impl,
    attrs = {
        "lock_files": attr.bool(doc = "Whether to write a .terraform.lock.hcl in each root module."),
        "mirror_json": attr.string(doc = "Path of the file to gather into, below the package's directory."),
        "requirements": attr.string_list(doc = "Paths of root modules, or patterns, below the package's directory."),
        "_helper": HOST_HELPER,
        "_manifest": _MANIFEST,
    },
    doc = "Verifies the providers of a manifest; see `tf_providers_lock` in //tf:defs.bzl.",
    executable = True,
)

def _requirements_test_impl(ctx):
    mirror_json = ctx.file.mirror_json
    if mirror_json.owner.package != ctx.label.package or mirror_json.short_path.startswith("../"):
        fail("mirror_json = {} must be in this package. Declare the test next to the file.".format(mirror_json.owner))
    for path in ctx.attr.requirements:
        if _is_pattern(path):
            fail(('requirements has the pattern "{}", but a test sees only its srcs. List the directories, or delete {} and run this ' +
                  "in CI:\n    {} -- --check").format(path, ctx.label, ctx.attr.repair))
    args = ["gather", "--check", "--repair", ctx.attr.repair]
    args += ["--manifest", {"runfile": runfile(ctx.file._manifest)}]
    args += ["--modules", {"runfile": runfile(ctx.file._modules)}]
    modules = [target for target in ctx.attr.srcs if TfModuleInfo in target]
    built = transitive(modules, "built_providers")
    files = ctx.files.srcs + ctx.files.versions + [file for target in modules for file in versions_of(target[TfModuleInfo])]
    args += ["--built-provider=" + source for source in {provider.source: None for some in built for provider in some.to_list()}]

    # File by file: without a runfiles tree, as on Windows, a directory cannot be looked up.
    for file in {file: None for file in [mirror_json] + files}:
        args += ["--input-name", file.short_path, "--input", {"runfile": runfile(file)}]
    args += ["--out", mirror_json.short_path] + [_below_package(ctx, "requirements", path) for path in ctx.attr.requirements]
    helper = ctx.toolchains[HELPER_TOOLCHAIN].tfmirror
    return launcher(ctx, helper, {"args": args}, [ctx.file._manifest, ctx.file._modules, mirror_json] + files)

requirements_test = rule(
    implementation = _requirements_test_impl,
    attrs = {
        "_manifest": _MANIFEST,
        "_modules": _MODULES,
        "mirror_json": attr.label(allow_single_file = [".json"], mandatory = True, doc = "The file to compare with."),
        "repair": attr.string(doc = "The command that writes the file."),
        "requirements": attr.string_list(mandatory = True, doc = "As for `providers_lock`, without patterns."),
        "srcs": attr.label_list(allow_files = True, mandatory = True, doc = "Everything that is read."),
        "versions": attr.label_list(allow_files = True, doc = "The versions files in this package."),
    },
    doc = "Compares gathered requirements with the configurations; see `tf_requirements_test` in //tf:defs.bzl.",
    test = True,
    toolchains = [HELPER_TOOLCHAIN],
)
