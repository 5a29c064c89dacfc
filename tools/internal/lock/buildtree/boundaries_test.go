package buildtree_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

// Each case adds files to a workspace with the module app/infra/aws. user is what the warning has to name; without one, the
// module gets a package.
func TestNewPackageTakesNoFiles(t *testing.T) {
	const module = "-- app/infra/aws/main.tf --\n-- app/infra/aws/defs.bzl --\nX = 1\n-- app/infra/aws/init.sh --\n"
	const build = "-- app/BUILD.bazel --\n"
	for name, test := range map[string]struct{ files, user string }{
		"label":             {build + `go_library(name = "a", embedsrcs = ["infra/aws/main.tf"])`, "//app:a"},
		"file named BUILD":  {"-- app/BUILD --\n" + `r(name = "a", src = ":infra/aws/init.sh")`, "//app:a"},
		"top-level package": {"-- BUILD.bazel --\n" + `r(name = "a", files = {"app/infra/aws/init.sh": "x"})`, "//:a"},
		"select":            {build + `r(name = "a", srcs = ["x"] + select({":on": ["infra/aws/main.tf"]}))`, "//app:a"},
		"exported":          {build + `exports_files(["infra/aws/init.sh"])`, "app/BUILD.bazel:1"},
		"output":            {build + `genrule(name = "a", outs = ["infra/aws/gen.txt"])`, "//app:a"},
		"name":              {build + `r(name = "infra/aws/zip")`, "//app:infra/aws/zip"},
		"directory":         {build + `r(name = "a", data = ["infra"])`, "//app:a"},
		"computed":          {build + `[r(name = c, srcs = ["infra/%s/main.tf" % c]) for c in ["aws"]]`, "//app:aws"},
		"glob":              {build + `r(name = "a", srcs = glob(["**/*.tf"], exclude = ["infra/gcp/**"]))`, "//app:a"},
		"glob in variable":  {build + "ALL = glob(include = [\"infra/**\"])\nr(name = \"a\", srcs = ALL)", "//app:a"},
		"failing statement": {build + `r(name = "a", size = 1 // 0, srcs = glob(["infra/*/*.sh"]))`, "//app:a"},
		"glob of a file that Gazelle excludes": {
			build + "# gazelle:exclude infra/aws/init.sh\n" + `r(name = "a", srcs = glob(["**/*.sh"]))`, "//app:a",
		},
		"constant": {
			"-- app/files.bzl --\nFILES = [\"infra/aws/main.tf\"]\n" + build + "load(\":files.bzl\", \"FILES\")\nr(name = \"a\", srcs = FILES)",
			"//app:a",
		},
		"glob in a macro": {`-- tools/BUILD.bazel --
-- tools/m.bzl --
load("@rules_pkg//pkg:tar.bzl", "pkg_tar")
_r = rule(attrs = {"a": attr.label()} | other.attrs)
def bundle(name, dir, **kwargs):
    pkg_tar(name = name + "_tar", srcs = native.glob([dir + "/**"]), **kwargs)
` + build + "load(\"//tools:m.bzl\", pack = \"bundle\")\npack(name = \"a\", dir = \"infra\")", "//app:a"},
		"failing macro": {
			"-- app/m.bzl --\ndef m(name):\n    if versions.get() > 1:\n        native.filegroup(srcs = native.glob([\"**\"]))\n" +
				build + "load(\":m.bzl\", \"m\")\nm(name = \"a\")", "//app:a",
		},
		"exported directory": {build + `exports_files(["infra"])`, "app/BUILD.bazel:1"},
		"other package":      {build + "-- b/BUILD.bazel --\n" + `r(name = "b", srcs = ["//app:infra/aws/main.tf"])`, "//b:b"},
		"load":               {build + "-- b/BUILD.bazel --\n" + `load("//app:infra/aws/defs.bzl", "X")`, "b/BUILD.bazel:1"},
		"default of rule":    {build + "-- app/r.bzl --\n" + `A = attr.label(default = Label(":infra/aws/init.sh"))`, "app/r.bzl:1"},
		"MODULE.bazel":       {"-- MODULE.bazel --\n" + `pip.parse(lock = "//:app/infra/aws/init.sh")`, "MODULE.bazel:1"},
		"go:embed":           {"-- app/a.go --\n//go:embed VERSION \"all:infra/*\"\nvar files embed.FS", "app/a.go"},
		"kept data": {
			"-- app/main.tf --\n" + build + "tf_module(\n name = \"a\",\n data = [\n\"infra/aws/init.sh\",  # keep\n],\n)", "//app:a",
		},
		"unparsable BUILD file": {build + "r(", "app/BUILD.bazel"},
		"update_only":           {build + "# gazelle:generation_mode update_only", "update_only"},
		"hidden BUILD file":     {build + "# gazelle:build_file_name BUILD.bazel\n-- app/infra/aws/BUILD --", "build_file_name"},

		"excluded from the glob": {files: build + `r(name = "a", srcs = glob(["**"], exclude = ["infra/**"]))`},
		"glob of other files":    {files: build + `r(name = "a", srcs = glob(["*", "**/*.go", "**/BUILD.bazel"]))`},
		"glob above a package":   {files: "-- BUILD.bazel --\n" + `r(name = "a", srcs = glob(["**"]))` + "\n" + build},
		"ignored by Git":         {files: "-- .gitignore --\n*.sh\n" + build + `r(name = "a", srcs = glob(["**/*.sh"]))`},
		"no labels":              {files: build + `r(name = "infra", tags = ["infra/aws"], importpath = "infra/aws/x", data = [":infra"])`},
		"other repository":       {files: build + `r(name = "a", srcs = ["@other//app:infra/aws/main.tf"])`},
		"already its label":      {files: build + `r(name = "a", srcs = ["//app/infra/aws:main.tf"])`},
		"data that sync writes":  {files: "-- app/main.tf --\n" + build + `tf_module(name = "a", data = ["infra/aws/init.sh"])`},
	} {
		t.Run(name, func(t *testing.T) {
			w, files, _ := GenerateWorkspace(t, Extract(t, txtar.Parse([]byte(module+test.files)).Files, "\n"))
			if isWritten := strings.Contains(files, "== app/infra/aws/BUILD.bazel"); isWritten != (test.user == "") {
				t.Errorf("BUILD file written: %t. Warnings: %q", isWritten, w.Warnings)
			}
			namesBoth := func(text string) bool {
				return strings.Contains(text, test.user) && strings.Contains(text, "app/infra/aws")
			}
			if slices.ContainsFunc(w.Warnings, namesBoth) != (test.user != "") {
				t.Errorf("want a warning about %q, got %q", test.user, w.Warnings)
			}
		})
	}
}
