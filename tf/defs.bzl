"""The rules and Starlark providers of rules_tf_mirror. Load them from `defs.bzl`:

    load("@rules_tf_mirror//tf:defs.bzl", "tf_module", "tf_root_module")

    tf_module(name = "live")

    tf_root_module(
        name = "prod",
        module = ":live",
    )
"""

load("//tf/private/rules:archive_macro.bzl", _tf_module_archive = "tf_module_archive")
load("//tf/private/rules:check_macros.bzl", _tf_check = "tf_check", _tf_provider = "tf_provider")
load("//tf/private/rules:glob.bzl", _tf_glob = "tf_glob")
load(
    "//tf/private/rules:mirror_macros.bzl",
    _rules_tf_toolchain = "rules_tf_toolchain",
    _tf_providers_install = "tf_providers_install",
    _tf_providers_lock = "tf_providers_lock",
    _tf_requirements_test = "tf_requirements_test",
)
load("//tf/private/rules:module_macro.bzl", _tf_module = "tf_module")
load(
    "//tf/private/rules:providers.bzl",
    _TfMirrorInfo = "TfMirrorInfo",
    _TfModuleInfo = "TfModuleInfo",
    _TfPackageInfo = "TfPackageInfo",
    _TfToolInfo = "TfToolInfo",
)
load("//tf/private/rules:root_module_macro.bzl", _tf_root_module = "tf_root_module")

tf_module = _tf_module
tf_root_module = _tf_root_module
tf_glob = _tf_glob
tf_module_archive = _tf_module_archive
tf_check = _tf_check
tf_provider = _tf_provider
rules_tf_toolchain = _rules_tf_toolchain
tf_providers_install = _tf_providers_install
tf_providers_lock = _tf_providers_lock
tf_requirements_test = _tf_requirements_test

# What targets return, for rules of your own.
TfMirrorInfo = _TfMirrorInfo
TfModuleInfo = _TfModuleInfo
TfPackageInfo = _TfPackageInfo
TfToolInfo = _TfToolInfo
