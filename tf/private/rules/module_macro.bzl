"""The `tf_module` macro: a module and its tests."""

load("@tf_toolchains//:config.bzl", "CONFIG")
load(":module.bzl", "PATTERNS", "TEST_FILES", _tf_module = "tf_module")
load(":module_tests.bzl", "tf_docs_test", "tf_fmt_test", "tf_lint_test", "tf_module_test")

visibility(["//tf/..."])

def tf_module(
        name,
        srcs = None,
        deps = [],
        data = [],
        version = None,
        tags = [],
        testonly = None,
        visibility = None):
    """A terraform module, with its tests.

    It declares these targets besides:

    * `<name>.fmt`: whether the files are formatted. `bazel run @tf_toolchains//:fmt` formats them.
    * `<name>.validate`: `terraform validate`.
    * `<name>.test`: `terraform test`, if there are test files. One that runs no test fails.
    * `<name>.lint`: tflint, if `tflint_version` of `tf.download` is set.
    * `<name>.docs`: whether `README.md` is current, if there is one and `tfdoc_version` is set.
      `bazel run @tf_toolchains//:docs` updates it.

    They run without a network. `required_providers` names the providers. Each has the version that is in the module's
    `.terraform.lock.hcl`. Without such a file it is that of the entry with the module's own constraint, or else the
    newest one in MODULE.bazel that the module and all modules that it calls accept.

    Args:
        name: name of the target, by custom that of its folder.
        srcs: the module's files. By default all configuration, values (`.tfvars`) and tests of the package, and its
            `.terraform.lock.hcl`.
        deps: `tf_module` targets of the modules that it calls by path.
        data: other files that it reads, such as templates.
        version: the terraform or tofu for its tests, as it stands in `other_versions` of `tf.download`.
        tags: for all targets.
        testonly: as for every rule.
        visibility: who may use the module.
    """
    if srcs == None:
        srcs = native.glob(PATTERNS, allow_empty = True)
    _tf_module(
        name = name,
        srcs = srcs,
        data = data,
        tags = tags,
        testonly = testonly,
        version = version,
        visibility = visibility,
        deps = deps,
    )
    tests = {"tags": tags + ["block-network"], "version": version, "visibility": ["//visibility:private"]}
    tf_fmt_test(name = name + ".fmt", srcs = srcs, **tests)
    tf_module_test(name = name + ".validate", command = "validate", module = ":" + name, **tests)
    if any([src.endswith(TEST_FILES) for src in srcs]):
        tf_module_test(name = name + ".test", command = "test", module = ":" + name, **tests)
    tests.pop("version")
    if CONFIG.lint:
        tf_lint_test(name = name + ".lint", module = ":" + name, **tests)
    docs = native.glob(["README.md", ".terraform-docs.yml"], allow_empty = True)
    if CONFIG.docs and "README.md" in docs:
        tf_docs_test(name = name + ".docs", files = docs, module = ":" + name, **tests)
