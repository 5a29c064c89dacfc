package e2e

import (
	"archive/zip"
	"runtime"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// moduleFields has cquery print the fields of TfModuleInfo that have no private format.
const moduleFields = `
def words(value):
    items = value.to_list() if type(value) == "depset" else value if type(value) == "list" else [value]
    return sorted([getattr(item, "short_path", item) for item in items if item != ""])

def format(target):
    info = [value for name, value in providers(target).items() if name.endswith("%TfModuleInfo")][0]
    names = "default_data dep_directories directory globbed_data label providers sources tests values version".split(" ")
    return "\n".join([" ".join([name + ":"] + words(getattr(info, name))) for name in names])
`

// forwardingRule is a user's rule that passes on TfModuleInfo without some fields, or without a file of sources.
const forwardingRule = `load("@rules_tf_mirror//tf:defs.bzl", "TfModuleInfo")

def _impl(ctx):
    info = ctx.attr.module[TfModuleInfo]
    fields = {name: getattr(info, name) for name in dir(info) if name not in ctx.attr.without}
    fields["sources"] = depset([file for file in info.sources.to_list() if file.basename not in ctx.attr.without])
    return [TfModuleInfo(**fields)]

forward = rule(implementation = _impl, attrs = {"module": attr.label(), "without": attr.string_list()})
`

// checkForwardedModule gives our rules //jobs through forwardingRule. Git ignores one of the three files of its glob.
func (p *project) checkForwardedModule() {
	p.t.Helper()
	p.git("init", "--quiet")
	p.git("config", "core.excludesFile", "") // an action has no HOME, so the helper finds the user's real one
	p.write("app/.gitignore", ".b.py\n")
	p.write("team/forward.bzl", forwardingRule)
	p.writeModule("team/caller", callOf("jobs", "../../jobs", ""), `deps = ["//team:fewer"]`, `providers = []`)
	p.writeModule("team/older_caller", callOf("jobs", "../../jobs", ""), `deps = ["//team:older"]`, `providers = []`)
	p.write("team/BUILD.bazel", `load("@rules_tf_mirror//tf:defs.bzl", "tf_module_archive", "tf_root_module")
load(":forward.bzl", "forward")

forward(name = "whole", module = "//jobs", without = ["listed"])
forward(name = "older", module = "//jobs", without = ["globbed_data", "globs", "listed"], visibility = [":__subpackages__"])
forward(name = "twice", module = ":older", without = ["a.py"])
forward(name = "fewer", module = "//jobs", without = ["a.py"], visibility = [":__subpackages__"])

tf_module_archive(name = "all_zip", module = ":whole", out = "all.zip")
tf_module_archive(name = "fewer_zip", module = ":fewer", out = "fewer.zip")
tf_module_archive(name = "older_zip", module = "//team/older_caller", out = "older.zip")
tf_module_archive(name = "twice_zip", module = ":twice", out = "twice.zip")
tf_root_module(name = "root", module = "//team/caller", providers = [])
`)
	p.pass("build", "//team:all_zip", "//team:fewer_zip", "//team:older_zip", "//team:twice_zip", "//team:root")
	all, fewer := []string{"app/a.py", "app/sub/.c.py"}, []string{"app/sub/.c.py"}
	for name, want := range map[string][]string{"all.zip": all, "older.zip": all, "fewer.zip": fewer, "twice.zip": fewer} {
		archive, err := zip.OpenReader(p.ws.Path("bazel-bin/team/" + name))
		p.must(err)
		var packed []string
		for _, file := range archive.File {
			if strings.HasSuffix(file.Name, ".py") {
				packed = append(packed, file.Name)
			}
		}
		p.must(archive.Close())
		same(p.t, name, want, packed)
	}
	for name, files := range map[string]string{
		"root": p.read("bazel-bin/team/root.runfiles_manifest"),
		"test": p.pass("aquery", "--repository_cache="+p.ws.RepositoryCache, "//team/caller:caller.validate").Stdout,
	} {
		if strings.Contains(files, "app/a.py") || !strings.Contains(files, "app/sub/.c.py") {
			p.t.Errorf("files of the %s:\n%s", name, files)
		}
	}
}

// The attributes of tf_module, in one workspace.
func TestModuleAttributes(t *testing.T) {
	t.Parallel()
	testtools.SkipBefore(t, testtools.Terraform(t), "1.6", "test files")
	p := newRunningProject(t, "terraform", "acme/demo:1.0.0", "acme/demo:2.0.0", "acme/null:3.2.1")
	p.publishModules()
	p.write("MODULE.bazel", p.read("MODULE.bazel")+"tf.module(source = \""+netSource+"\")\n")

	// A target fetches its own packages only. It keeps its listed version, and fails if its constraint excludes that.
	p.writeModule("newer", required(">= 2.0"), `providers = ["acme/demo:1.0.0"]`)
	p.writeModule("pet", required(">= 1.0"), `providers = ["acme/demo:1.0.0"]`)
	p.writeModule("live", callOf("pet", "../pet", "")+callOf("net", netSource, ""), `deps = ["//pet"]`, `providers = ["acme/demo:1.0.0"]`,
		`remote_modules = ["`+netSource+`/5.8.1", "git::https://github.com/acme/terraform-demo-base.git?ref=v1.0.0"]`)
	p.fail([]string{`"acme/demo:2.0.0"`, "//:sync"}, "test", "--test_output=errors", "//newer:newer.validate")
	p.pass("test", "--test_output=errors", "//pet:pet.validate")
	if fetched := append(p.external("tf_repositories*/mirror"), p.external("tf_repositories*/module")...); len(fetched) != 1 {
		t.Errorf("fetched %q, want one package", fetched)
	}
	p.pass("test", "--test_output=errors", "//live:live.validate")

	// Test files behind a filegroup and a select() run, with test_deps, env and the package's files.
	p.write("lib/main.tf", "variable \"size\" {}\n\noutput \"files\" {\n  value = join(\" \", fileset(path.module, \"files/*\"))\n}\n")
	for _, name := range []string{"a.txt", ".env", "prod.tfvars", "terraform.tfstate", "a:b"} {
		p.write("lib/files/"+name, "")
	}
	p.write("lib/prod", "named like a target")
	p.write("lib/tests/a.tftest.hcl", `run "files" {
  assert {
    condition     = output.files == "files/a.txt" && var.size == "large"
    error_message = output.files
  }
}

run "example" {
  module {
    source = "./example"
  }
}
`)
	p.writeModule("lib/example", "module \"lib\" {\n  source = \"../\"\n  size   = 1\n}\n", `deps = ["//lib"]`)
	p.write("lib/BUILD.bazel", `load("@rules_tf_mirror//tf:defs.bzl", "tf_module", "tf_root_module")

filegroup(name = "tests", srcs = ["tests/a.tftest.hcl"])

tf_module(
    name = "lib",
    srcs = ["main.tf"] + select({"//conditions:default": [":tests"]}),
    check_tags = {"fmt": ["manual"]},
    env = {"TF_VAR_size": "large"},
    skip = ["validate"],
    test_deps = ["//lib/example"],
    timeout = "long",
    visibility = [":__subpackages__"],
)

tf_root_module(name = "prod", module = ":lib", providers = [], tfvars = {"size": 1})
`)
	same(t, "checks", []string{"//lib:lib.test"}, p.test("--test_output=errors", "//lib:all"))
	for target, local := range map[string]bool{"//lib:lib.test": true, "//live:live.validate": false} {
		action := p.pass("aquery", "--repository_cache="+p.ws.RepositoryCache, "mnemonic(TestRunner, "+target+")").Stdout
		if strings.Contains(action, "no-remote") != local || runtime.GOOS == "linux" && !strings.Contains(action, "block-network") {
			t.Errorf("execution requirements of %s:\n%s", target, action)
		}
	}

	// A tf_glob has the files of a fileset, hidden ones too. It keeps its tests local.
	for _, name := range []string{"a.py", ".b.py", "sub/.c.py", "d.txt", "e:f.py", ".terraform/g.py"} {
		p.write("app/"+name, "")
	}
	p.write("app/BUILD.bazel", `load("@rules_tf_mirror//tf:defs.bzl", "tf_glob")

tf_glob(name = "tf_glob", include = ["**/*.py", "absent/*"], visibility = ["//jobs:__pkg__"])
`)
	p.writeModule("jobs", "output \"files\" {\n  value = join(\" \", fileset(\"../app\", \"**\"))\n}\n",
		`data = ["//app:tf_glob"]`, `providers = []`)
	p.write("jobs/a.tftest.hcl", `run "files" {
  assert {
    condition     = output.files == ".b.py a.py sub/.c.py"
    error_message = output.files
  }
}
`)
	p.pass("test", "--test_output=errors", "//jobs:jobs.test")
	action := p.pass("aquery", "--repository_cache="+p.ws.RepositoryCache, "mnemonic(TestRunner, //jobs:jobs.test)").Stdout
	if !strings.Contains(action, "no-remote") {
		t.Errorf("execution requirements with a glob:\n%s", action)
	}

	// Users' rules rely on the content of these fields. Sources have what a glob selects, also for a caller.
	p.writeModule("caller", callOf("jobs", "../jobs", ""), `deps = ["//jobs"]`, `providers = ["acme/demo:1.0.0"]`, `data = ["a.txt"]`)
	for _, name := range []string{"a.txt", "a.tfvars", "a.tftest.hcl"} {
		p.write("caller/"+name, "")
	}
	p.write("fields.cquery", moduleFields)
	fields := p.pass("cquery", "--repository_cache="+p.ws.RepositoryCache, "--output=starlark", "--starlark:file=fields.cquery", "//caller")
	same(t, "TfModuleInfo", []string{
		"default_data:",
		"dep_directories: _main/jobs",
		"directory: _main/caller",
		"globbed_data: app/.b.py app/a.py app/sub/.c.py",
		"label: //caller:caller",
		"providers: acme/demo:1.0.0",
		"sources: app/.b.py app/a.py app/sub/.c.py caller/a.txt caller/main.tf jobs/main.tf",
		"tests: caller/a.tftest.hcl",
		"values: caller/a.tfvars",
		"version:",
	}, strings.Split(strings.TrimSpace(fields.Stdout), "\n"))
	p.checkForwardedModule()

	// A BUILD file in tests/ does not hide test files.
	p.write("live/tests/BUILD.bazel", "")
	p.write("live/tests/hidden.tftest.hcl", "run \"a\" {}\n")
	p.fail([]string{"tests/hidden.tftest.hcl"}, "test", "--test_output=errors", "//live:live.test")

	p.pass("test", "--noenable_runfiles", "--test_output=errors", "//lib:lib.test", "//lib:lib.fmt", "//live:live.validate")
	p.pass("run", "--noenable_runfiles", "//lib:prod", "--", "plan", "-no-color")
	p.checkTestDirectory()
}

// checkTestDirectory runs a test in a -test-directory offline. Only that test calls the locked module, and needs its provider.
func (p *project) checkTestDirectory() {
	p.writeModule("nested", "", `args = ["-test-directory=tests/unit"]`, `data = glob(["tests/**"])`, `providers = ["acme/demo:1.0.0"]`,
		`remote_modules = ["`+netSource+`/5.8.1", "git::https://github.com/acme/terraform-demo-base.git?ref=v1.0.0"]`)
	p.write("nested/tests/setup/main.tf", callOf("net", netSource, ""))
	p.write("nested/tests/unit/a.tftest.hcl", `run "setup" {
  module {
    source = "./tests/setup"
  }

  assert {
    condition     = endswith(module.net.path, "/etc/passwd")
    error_message = module.net.path
  }
}
`)
	p.setDown(true)
	p.reg.Host("github.com").SetDown(true)
	p.reg.Reset()
	log := p.pass("test", "--lockfile_mode=error", "--test_output=all", "//nested:nested.test")
	if requests := p.reg.Requests(); len(requests) > 0 || !strings.Contains(log.Stdout, "1 passed") {
		p.t.Errorf("want one test to pass without a request, got %+v:\n%s", requests, log)
	}
}
