package main

import (
	"strings"
	"testing"
)

func TestTargets(t *testing.T) {
	const (
		load = `load("@rules_tf_mirror//tf:defs.bzl", "tf_providers_lock")` + "\n"
		lock = "\n" + `tf_providers_lock(name = "providers_lock")` + "\n"
		all  = "\ntf_providers_lock(\n    name = \"providers_lock\",\n    mirror_json = \"providers.json\",\n    requirements = [\"...\"],\n)\n"

		gathers = "tf_providers_lock(name='lock', requirements=['live'])\n"
	)
	alias := func(name string) string {
		return "\nalias(\n    name = \"" + name + "\",\n    actual = \"@rules_tf_mirror//tf:" + name + "\",\n    tags = [\"manual\"],\n)\n"
	}
	firstSync := strings.Replace(alias("sync"), "tf:sync", "tf:sync_with_toolchains", 1)
	listed := dependency + withAttributes(download, `mirror = ["hashicorp/random"]`)
	named := dependency + withAttributes(download, `mirror_json = "//infra:providers.json"`)
	for name, c := range map[string]struct {
		before           files
		file, want, next string
	}{
		"BUILD with a taken name": {
			files{"BUILD": "\"\"\"Doc.\"\"\"\n\n# Copies.\nrsync(name='sync')\n"}, "BUILD",
			"\"\"\"Doc.\"\"\"\n\n" + load + "\n# Copies.\nrsync(name='sync')\n" + lock + alias("roots"), "//:providers_lock",
		},
		"a source file, and a directory called build": {
			files{"roots": "", "build/x": ""}, "BUILD.bazel", load + lock + firstSync, "//:providers_lock",
		},
		"a script called build": { // which a disk that ignores case also opens as BUILD
			files{"build": "#!/bin/sh\nzip -r lambda.zip src\n"}, "BUILD.bazel", load + lock + firstSync + alias("roots"), "//:providers_lock",
		},
		"providers in MODULE.bazel": {
			files{"MODULE.bazel": listed}, "BUILD.bazel", load + lock + alias("sync") + alias("roots"), "//:providers_lock",
		},
		"own lock target": {
			files{"MODULE.bazel": listed, "BUILD.bazel": load + "tf_providers_lock(name='lock')\n"}, "BUILD.bazel",
			load + "tf_providers_lock(name='lock')\n" + alias("sync") + alias("roots"), "//:lock",
		},
		"requirements by hand": {
			files{"MODULE.bazel": dependency + download, "BUILD.bazel": load + gathers}, "BUILD.bazel",
			load + gathers + alias("sync") + alias("roots"), "//:lock",
		},
		"requirements from sync": {
			files{"MODULE.bazel": dependency + download, "BUILD.bazel": load + gathers, "live/BUILD.bazel": "tf_module(name='live')"},
			"BUILD.bazel", load + gathers + alias("sync") + alias("roots"), "//:sync",
		},
		"a pattern": {
			files{"MODULE.bazel": dependency + download, "BUILD.bazel": load + all, "live/db/BUILD": "go_library(name='db')"},
			"BUILD.bazel", load + all + alias("sync") + alias("roots"), "//:providers_lock",
		},
		"only a name": {
			files{"MODULE.bazel": dependency + download, "BUILD.bazel": load + lock},
			"BUILD.bazel", load + lock + alias("sync") + alias("roots"), "//:providers_lock",
		},
		"only a name, and a named file": {
			files{"MODULE.bazel": named, "BUILD.bazel": load + lock},
			"BUILD.bazel", load + lock + alias("sync") + alias("roots"), "//:providers_lock",
		},
		"only a name, after sync": {
			files{"MODULE.bazel": dependency + download, "BUILD.bazel": load + lock, "live/BUILD": "tf_module(name='live')"},
			"BUILD.bazel", load + lock + alias("sync") + alias("roots"), "//:sync",
		},
		"only Terraform itself": {
			files{"MODULE.bazel": dependency + download}, "BUILD.bazel", load + lock + alias("sync") + alias("roots"), "//:providers_lock",
		},
		"an empty list": {
			files{"MODULE.bazel": dependency + withAttributes(download, "mirror = []"), "providers.json": "[]"},
			"BUILD.bazel", alias("sync")[1:] + alias("roots"), "//:sync",
		},
		"a pattern after sync": {
			files{"MODULE.bazel": dependency + download, "BUILD.bazel": load + all, "live/db/BUILD": "tf_module(name='db')"},
			"BUILD.bazel", load + all + alias("sync") + alias("roots"), "//:sync",
		},
		"sync with toolchains": {
			files{"MODULE.bazel": named, "BUILD.bazel": firstSync}, "BUILD.bazel", firstSync + alias("roots"), "//:sync",
		},
		"sync has placed the lock target": {
			files{"MODULE.bazel": dependency + download, "providers.json": "[]"}, "BUILD.bazel", alias("sync")[1:] + alias("roots"), "//:sync",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, c.before)
			log := f.install()
			f.equal(c.file, c.want, f.text(c.file))
			f.equal("target of the next command", c.next, f.advisedTarget(log))
		})
	}
}

// advisedTarget returns the target that the last command in the installer's output runs.
func (f *fixture) advisedTarget(log string) string {
	last := strings.TrimSpace(log[strings.LastIndex(log, " "):])
	if last != lockCommand {
		return last
	}
	_, value, _ := strings.Cut(f.text(archiveDir+"/short_command.sh"), "_lock_target=")
	return strings.Trim(strings.Fields(value)[0], "'")
}
