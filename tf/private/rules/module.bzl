"""Modules. `tf_module` in //tf:defs.bzl declares their tests too."""

load(":launcher.bzl", "runfile")
load(":providers.bzl", "TfModuleInfo")

visibility(["//tf/..."])

_VALUES = (".tfvars", ".tfvars.json")
TEST_FILES = (".tftest.hcl", ".tftest.json", ".tofutest.hcl", ".tofutest.json")
_MOCKS = (".tfmock.hcl",)
_CONFIGURATION = (".tf", ".tf.json", ".tofu", ".tofu.json")
LOCK_FILE = ".terraform.lock.hcl"

# What a module consists of if its target does not say it.
PATTERNS = [
    directory + "*" + suffix
    for directory in ["", "tests/"]
    for suffix in _CONFIGURATION + _VALUES + TEST_FILES + _MOCKS
] + ["tests/**/*" + suffix for suffix in _CONFIGURATION] + [LOCK_FILE]

def _is_test(path):
    """Whether a file, given by its path in the package, is there for tests only."""
    return path.endswith(TEST_FILES + _MOCKS) or path.startswith("tests/")

def _directory(ctx, files):
    """The folder of a module below the root of the runfiles."""
    directories = {
        runfile(file).rpartition("/")[0]: None
        for file in files
        if file.basename.endswith(_CONFIGURATION)
    }
    if not directories:
        fail("there are no .tf files in srcs of {}.".format(ctx.label))
    if len(directories) > 1:
        fail("srcs of {} must be the files of one module, such as glob([\"*.tf\"]). They are in: {}.".format(
            ctx.label,
            ", ".join(directories),
        ))
    return directories.keys()[0]

def _tf_module_impl(ctx):
    package = ctx.label.package + "/" if ctx.label.package else ""
    tests = [file for file in ctx.files.srcs if _is_test(file.short_path.removeprefix(package))]
    values = [file for file in ctx.files.srcs if file not in tests and file.basename.endswith(_VALUES)]
    configuration = [file for file in ctx.files.srcs if file not in tests + values]
    return [
        DefaultInfo(files = depset(ctx.files.srcs)),
        TfModuleInfo(
            directory = _directory(ctx, configuration),
            label = "//{}:{}".format(ctx.label.package, ctx.label.name),
            sources = depset(
                configuration + ctx.files.data,
                transitive = [dep[TfModuleInfo].sources for dep in ctx.attr.deps],
            ),
            tests = tests,
            values = values,
            version = ctx.attr.version,
        ),
    ]

tf_module = rule(
    implementation = _tf_module_impl,
    attrs = {
        "data": attr.label_list(allow_files = True, doc = "Other files that the configuration reads."),
        "deps": attr.label_list(providers = [TfModuleInfo], doc = "Modules that this one calls."),
        "srcs": attr.label_list(allow_files = True, doc = "The configuration."),
        "version": attr.string(doc = "The version of terraform or tofu for its tests, if not the usual one."),
    },
    doc = "A terraform module; see `tf_module` in //tf:defs.bzl.",
    provides = [TfModuleInfo],
)
