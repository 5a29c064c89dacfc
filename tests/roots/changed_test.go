//go:build unix

package roots

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"

	"rules_tf_mirror/tests/fakes/registry"
)

// number returns the value of an environment variable that scales or seeds a test.
func number(variable string, fallback int) int {
	if n, err := strconv.Atoi(os.Getenv(variable)); err == nil {
		return n
	}
	return fallback
}

func output(name, expression string) string {
	return fmt.Sprintf("output %q { value = %s }\n", name, expression)
}

func (m monorepo) changed() result {
	m.Helper()
	out, _ := m.sh(0, "roots list --json --changed=HEAD")
	return m.decode(out)
}

func (m monorepo) revert() { m.sh(0, "git reset -q --hard; git clean -qfd") }

func testChanged(m monorepo) {
	testRandomEdits(m)

	m.write("gen/BUILD.bazel", public+`genrule(name = "zip", srcs = ["//gen/src"], outs = ["out.zip"], cmd = "cat $(SRCS) > $@")`)
	m.write("gen/src/BUILD.bazel", public+`filegroup(name = "src", srcs = glob(["*.py"]))`)
	m.root("c/lambda", `variable "zip" {}`, "", `tfvars_deps = {"zip": "//gen:zip"}`)
	m.root("c/later", "", "", `after = ["//c/lambda:tf"]`)
	m.root("c/user", `terraform {
  required_providers { unused = { source = "`+host+`/acme/unused" } }
}`, "", "")
	m.write("c/envs/main.tf", "")
	m.write("c/envs/names.bzl", `NAMES = ["a", "b"]`)
	m.write("c/envs/BUILD.bazel", load+`load(":names.bzl", "NAMES")
tf_module(name = "module")
[tf_root_module(name = n, module = ":module", backend = {"local": {"path": n + ".tfstate"}}) for n in NAMES]`)
	m.sh(0, "touch gen/src/a.py gen/src/b.py")
	m.commit()

	// Bazel would load the packages of a worktree, and fail for a file that only its branch has.
	m.sh(0, "echo /.worktrees >> .git/info/exclude; git worktree add -q .worktrees/topic")
	m.write(".worktrees/topic/c/user/BUILD.bazel", `load("//topic:defs.bzl", "stack")`)
	out, _ := m.sh(0, "roots list")
	m.equal([]bool{strings.Contains(out, "//c/user:tf"), strings.Contains(out, ".worktrees")}, []bool{true, false})
	m.sh(0, "rm -rf .worktrees; git worktree prune")

	m.sh(0, "rm -r gen/src/a.py c/linked")
	m.replace("c/envs/names.bzl", `, "b"`, "")
	r := m.changed()
	m.equal(r.listed(), []string{"envs:a", "lambda", "later"})
	m.equal(r.Deleted, []string{"//c/envs:b", "//c/linked:tf"})
	m.revert()

	m.reg.Host(host).Provider("acme/unused").Version("1.1.0", []string{platform})
	m.replace("MODULE.bazel", "unused:1.0.0", "unused:1.1.0")
	if listed := m.changed().listed(); strings.Contains(m.read("MODULE.bazel.lock"), `"facts"`) || !slices.Contains(listed, "user") {
		m.equal(listed, []string{"user"})
	}
	m.equal(m.reg.Counts()[registry.EndpointZip], 0)
}

// testRandomEdits checks that every root whose plan changes is selected. Plain terraform makes the plans.
func testRandomEdits(m monorepo) {
	files := []struct{ name, text string }{
		{"shared/common.tf", output("common", `"old"`)},
		{"shared/assets/a.txt", "old"},
		{"modules/a/extra.tf", output("extra", `"old"`)},
		{"modules/a/templates/ü x.txt", "old"},
		{"modules/notes.txt", "old"},
		{"config/prod.txt", "old"},
		{"policies/a.txt", "old"},
		{"computed/a.txt", "old"},
		{"c/reader/local.auto.tfvars", `text = "old"`},
		{"unrelated/a.txt", "old"},
	}
	for _, file := range files {
		m.write(file.name, file.text)
	}
	all := func(dir string) string {
		return fmt.Sprintf(`{ for f in fileset("%s", "**") : f => file("%[1]s/${f}") }`, dir)
	}
	m.write("modules/a/BUILD.bazel", load+public+`tf_module(name = "a")`)
	m.write("modules/a/main.tf", output("templates", all("${path.module}/templates"))+
		output("notes", `file("${path.module}/../notes.txt")`))
	m.root("c/caller", "module \"a\" { source = \"../../modules/a\" }\n"+output("a", "module.a"), `deps = ["//modules/a"]`, "")
	m.root("c/linked", output("assets", all("assets")), "", "")
	m.root("c/reader", "variable \"text\" { default = \"\" }\nlocals { env = \"prod\" }\n"+output("text", "var.text")+
		output("config", `file("../../config/${local.env}.txt")`)+output("policies", all("../../policies"))+
		output("computed", `[for f in ["../../computed/a.txt"] : file(f)]`), "", "")
	m.sh(0, "ln -s shared hop; ln -s ../../hop/common.tf ../../shared/assets c/linked; terraform -chdir=c/caller get; roots list")
	m.commit()
	m.equal(m.changed().listed(), []string(nil))

	plan := func(root string) string {
		out, _ := m.command("terraform -chdir=c/" + root + " plan -lock=false").CombinedOutput() // an error is a result too
		return string(out)
	}
	roots, before := []string{"caller", "linked", "reader"}, map[string]string{}
	for _, root := range roots {
		before[root], _ = m.sh(0, "terraform -chdir=c/"+root+" plan -lock=false")
	}
	edits := []string{
		`sed s/old/new/ "$f" > tmp; mv tmp "$f"`, `rm "$f"`, `git mv "$f" moved`, `cp "$f" "${f%/*}/copy.${f##*.}"`,
		`sed s/old/new/ "$f" > other; ln -sf "$PWD/other" "$f"`,
	}
	random := rand.New(rand.NewPCG(uint64(number("ROOTS_SEED", 1)), 0))
	order, differing := random.Perm(len(files)), 0
	for i := range number("ROOTS_EDITS", len(files)) {
		edit := fmt.Sprintf("f='%s'; %s", files[order[i%len(files)]].name, edits[random.IntN(len(edits))])
		m.sh(0, edit)
		selected := m.changed().listed()
		for _, root := range roots {
			if plan(root) != before[root] {
				if differing++; !slices.Contains(selected, root) {
					m.Errorf("%s changes the plan of %s, but selects %q", edit, root, selected)
				}
			}
		}
		if len(selected) > 1 {
			m.Errorf("%s selects %q, but no file has two users", edit, selected)
		}
		m.revert()
	}
	if differing == 0 {
		m.Error("no edit has changed a plan")
	}
}
