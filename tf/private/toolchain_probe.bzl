"""Makes //tf:sync_with_toolchains leave MODULE.bazel.lock complete.

Bazel's own dependencies register toolchains from extensions that are not reproducible, such as that of rules_kotlin. Bazel records those
when it first resolves any toolchain. If sync resolved none, a lockfile that is committed after it would fail
`bazel test --lockfile_mode=error`. No other target has the probe, because it fails in a job that cannot fetch another language's toolchain.
"""

visibility(["//tf/..."])

toolchain_probe = rule(
    implementation = lambda _ctx: [],
    doc = "Requests a toolchain type that nothing implements, so Bazel reads all registrations, and fetches no tool.",
    toolchains = [config_common.toolchain_type(Label("//tf/private:probe_toolchain_type"), mandatory = False)],
)
