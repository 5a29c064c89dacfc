"""Makes sync leave MODULE.bazel.lock complete.

Bazel's own dependencies register toolchains from extensions that are not reproducible, such as that of rules_kotlin. Bazel records those
when it first resolves any toolchain. If sync resolved none, a lockfile that is committed after it would fail
`bazel test --lockfile_mode=error`.
"""

visibility(["//tf/..."])

# Nothing implements this type, so Bazel reads all registrations, and fetches no tool.
TOOLCHAIN_PROBE = config_common.toolchain_type(Label("//tf/private:probe_toolchain_type"), mandatory = False)
