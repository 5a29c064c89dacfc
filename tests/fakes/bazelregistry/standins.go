package bazelregistry

import (
	"fmt"
	"strings"

	"rules_tf_mirror/tests/fakes/registry"
)

// StandInNotice tells the user that Bazel does not use the Bazel Central Registry.
const StandInNotice = "A local registry has stand-ins for Bazel's own modules"

// standIns returns the modules from which @bazel_tools or these rules load something.
func standIns() map[string]Module {
	return map[string]Module{
		"platforms": {
			Statements: `use_repo(use_extension("//host:detect.bzl", "detect"), "host_platform")` + "\n",
			Files: registry.Files{
				"BUILD.bazel":          constraints("incompatible_setting", "incompatible"),
				"os/BUILD.bazel":       constraints("os", "android freebsd linux openbsd osx windows") + alias("macos", "osx"),
				"cpu/BUILD.bazel":      constraints("cpu", cpus) + alias("arm64", "aarch64"),
				"host/BUILD.bazel":     hostBuild,
				"host/constraints.bzl": hostConstraints,
				"host/detect.bzl":      detectHost,
			},
		},
		"rules_shell": {Files: registry.Files{
			"shell/BUILD.bazel": "", "shell/sh_binary.bzl": shellRule("sh_binary"), "shell/sh_test.bzl": shellRule("sh_test"),
		}},
		// Only `bazel mod` evaluates these two extensions.
		"buildozer": {Files: registry.Files{"buildozer_binary.bzl": emptyRepositories("buildozer_binary", "buildozer_binary")}},
		"rules_java": {Files: registry.Files{
			"java/BUILD.bazel":    "",
			"java/extensions.bzl": emptyRepositories("toolchains", javaRepositories),
		}},
	}
}

const (
	cpus             = "aarch64 arm arm64e armv7 mips64 ppc ppc64le riscv64 s390x x86_32 x86_64"
	javaRepositories = "local_jdk remote_java_tools remote_java_tools_linux remote_java_tools_windows " +
		"remote_java_tools_darwin_arm64 remote_java_tools_darwin_x86_64"
)

// constraints returns a BUILD file with a constraint setting and its values, which are separated by spaces.
func constraints(setting, values string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "package(default_visibility = [\"//visibility:public\"])\nconstraint_setting(name = %q)\n", setting)
	for value := range strings.FieldsSeq(values) {
		fmt.Fprintf(&b, "constraint_value(name = %q, constraint_setting = %q)\n", value, setting)
	}
	return b.String()
}

func alias(name, actual string) string {
	return fmt.Sprintf("alias(name = %q, actual = %q)\n", name, actual)
}

// emptyRepositories returns a .bzl file with an extension that creates the repositories, which are separated by spaces.
func emptyRepositories(extension, repositories string) string {
	return fmt.Sprintf(`_repository = repository_rule(lambda rctx: rctx.file("BUILD.bazel"))

def _create(mctx):
    for name in %q.split(" "):
        _repository(name = name)
    return mctx.extension_metadata(reproducible = True)

%s = module_extension(_create)
`, repositories, extension)
}

const hostBuild = `load(":constraints.bzl", "HOST_CONSTRAINTS")

platform(name = "host", constraint_values = HOST_CONSTRAINTS, visibility = ["//visibility:public"])
`

const hostConstraints = `load("@host_platform//:detected.bzl", "CPU", "OS")

HOST_CONSTRAINTS = ["@platforms//cpu:" + CPU, "@platforms//os:" + OS]
`

const detectHost = `def _write(rctx):
    os = rctx.os.name.split(" ")[0]  # Java's names, such as "mac os x"
    cpu = rctx.os.arch
    rctx.file("BUILD.bazel")
    rctx.file("detected.bzl", "OS = %r\nCPU = %r\n" % ({"mac": "osx"}.get(os, os), {"amd64": "x86_64"}.get(cpu, cpu)))

_detected = repository_rule(_write, local = True)

def _detect(mctx):
    _detected(name = "host_platform")
    return mctx.extension_metadata(reproducible = True)

detect = module_extension(_detect)
`

// shellRule returns the file of sh_binary or sh_test. Every test depends on the scripts of @bazel_tools//tools/test.
func shellRule(name string) string {
	return `def _link(ctx):
    ctx.actions.symlink(output = ctx.outputs.executable, target_file = ctx.files.srcs[0], is_executable = True)
    runfiles = ctx.runfiles(ctx.files.data).merge_all([target[DefaultInfo].default_runfiles for target in ctx.attr.data])
    environment = {name: ctx.expand_location(value, ctx.attr.data) for name, value in ctx.attr.env.items()}
    return [DefaultInfo(runfiles = runfiles), RunEnvironmentInfo(environment)]

` + name + ` = rule(
    _link,
    attrs = {name: attr.label_list(allow_files = True) for name in ["srcs", "data", "deps"]} | {"env": attr.string_dict()},
    executable = True,
    test = "` + name + `" == "sh_test",
)
`
}

// KotlinExtension is the key in MODULE.bazel.lock of the extension that AddKotlin adds.
const KotlinExtension = "@@rules_kotlin+//:extensions.bzl%kotlin"

// AddKotlin imitates rules_kotlin, on which Bazel 8 depends through protobuf. It registers a toolchain from an extension that is not
// reproducible, so the first command that resolves any toolchain adds an entry to MODULE.bazel.lock.
func (r *Registry) AddKotlin() {
	r.Set("protobuf", Module{Statements: `bazel_dep(name = "rules_kotlin", version = "1.9.6")` + "\n"})
	r.Set("rules_kotlin", Module{
		Statements: `use_repo(use_extension("//:extensions.bzl", "kotlin"), "kotlin_toolchains")
register_toolchains("@kotlin_toolchains//:all")
`,
		Files: registry.Files{"extensions.bzl": `_BUILD = """
toolchain_type(name = "type")
filegroup(name = "compiler")
toolchain(name = "toolchain", toolchain = ":compiler", toolchain_type = ":type")
"""

_toolchains = repository_rule(lambda rctx: rctx.file("BUILD.bazel", _BUILD))

kotlin = module_extension(lambda mctx: _toolchains(name = "kotlin_toolchains"))
`},
	})
}
