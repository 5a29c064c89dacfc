package root

import (
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
)

// A staged tree has the undeclared files too, as regular files, but not what srcs omits.
func TestStagedTree(t *testing.T) {
	p := withTerraform(t)
	p.useProviders("archive")
	p.write("live/main.tf", counter+packs+keyed(`[fileset(".", "**/*.json"), basename(path.cwd)]`))
	p.write("live/fn/app.py", "pass")
	p.write("live/a.json", "")
	p.must(os.Chmod("live/fn/app.py", 0o755))
	p.plainApply()
	p.omitted = []string{"draft.tf", "local.auto.tfvars"}
	p.write("live/draft.tf", "invalid {")
	p.write("live/local.auto.tfvars", `text = "mine"`)
	p.write("live/fn.zip", "stale")
	p.unchanged()
	p.write("live/fn/app.py", "print()")
	p.must(os.Remove("live/a.json"))
	p.ok("plan")
	p.want(0, "2 added", "apply")
	p.wantStates("live/terraform.tfstate")
	if names := strings.Join(fsutil.ListFiles("live"), " "); strings.Contains(names, "override") {
		t.Errorf("the checkout has %s", names)
	}
	p.InPlace = new(true)
	p.stops(workdir.ErrNotInPlace, "plan")
}

func TestPathsLeavingTheTree(t *testing.T) {
	p := withTerraform(t)
	p.Deps = map[string]any{"zip": p.runfile("_main/lambda/fn.zip", "")}
	p.write("teams/a.yaml", "")
	p.write("teams/b.txt", "")
	p.write("default/a", "")
	p.write("live/locals.tf", `locals { computed = "${path.module}/../${terraform_data.keyed.id}" }`)
	p.write("live/site/example.tfstate", "")
	p.write("net/terraform.tfstate", "")
	for _, expression := range []string{
		`fileset("${path.module}/../teams", "*.yaml")`, `fileset(path.module, "../teams/*")`, `fileexists("../teams/a.yaml")`,
		`{ path = "../net/terraform.tfstate" }`, `"cat ${path.module}/../teams/a.yaml | wc"`, `file("../teams/${uuid()}")`,
		`fileset("../${terraform.workspace}", "*")`, `fileset(".", "*.tf")`, `fileset(".", "site/**")`,
		`[for name in ["teams"] : fileset("../${name}", "*")]`, `[for dir in ["../teams"] : fileset(dir, "*")]`,
		`fileset("${dirname(abspath(path.module))}/teams", "*")`, `fileset(local.computed, "*")`,
	} {
		p.write("live/main.tf", keyed(expression))
		if message := p.stops(workdir.ErrPathLeavesTree, "plan"); !strings.Contains(message, "live/main.tf:1") {
			t.Errorf("%s is not located: %s", expression, message)
		}
	}
	p.Files = []string{"_main/teams/a.yaml"}
	p.write("live/main.tf", keyed(`[fileset("../teams", "*.yaml"), fileexists("../absent")]`))
	p.want(0, "a.yaml", "plan")
	p.write("live/main.tf", keyed(`fileset("../teams", "*")`))
	p.stops(workdir.ErrPathLeavesTree, "plan")
	p.InPlace = new(false)
	p.want(0, "teams/b.txt", "plan")
}

// A new package ends Bazel's glob, so the tree has the matches of the checkout.
func TestStagedFileset(t *testing.T) {
	p := withTerraform(t)
	p.InPlace = new(false)
	p.Globs = []target.Glob{{Package: "app", Pattern: "**/*.py"}}
	p.write("live/main.tf", `locals { app = "${path.module}/../app" }
resource "terraform_data" "job" {
  for_each = fileset(local.app, "**/*.py")
  input    = file("${local.app}/${each.value}")
}`)
	for _, name := range []string{"a.py", "notes.txt", "new/BUILD.bazel", "new/.b.py"} {
		p.write("app/"+name, "")
	}
	p.want(0, "2 added", "apply", "-auto-approve")
	p.InPlace = nil
	p.Deps = map[string]any{"zip": p.runfile("_main/lambda/fn.zip", "")}
	p.must(os.Remove("app/a.py"))
	p.want(0, "1 to destroy", "plan")
	p.write("app/c.py", "") // the saved plan is stale
	p.want(0, "1 added, 0 changed, 1 destroyed", "apply", "-auto-approve")
}

// A root whose state refers to the staged tree stays there until in_place is set.
func TestStateWithStagedPaths(t *testing.T) {
	for name, text := range map[string]string{
		"path":             keyed("abspath(path.module)"),
		"hash of the path": keyed("md5(abspath(path.module))"),
		"file":             "resource local_file f {\nfilename = \"out.txt\"\ncontent = \"\"\n}",
	} {
		t.Run(name, func(t *testing.T) {
			p := withTerraform(t)
			p.useProviders("local")
			p.write("live/main.tf", text)
			p.InPlace = new(false)
			p.ok("apply", "-auto-approve")
			p.InPlace = nil
			p.unchanged()
			p.InPlace = new(true)
			p.want(0, "1 added", "apply", "-auto-approve")
			p.InPlace = nil
			p.unchanged()
			p.wantStates("live/terraform.tfstate")
		})
	}
}

func TestExecutableInPlace(t *testing.T) {
	p := withTerraform(t)
	tool := p.runfile("_main/tools/seed", "#!/bin/sh\ncat $0.runfiles/_main/rows $RUNFILES_DIR/_main/rows > seeded")
	p.Deps, p.Executables, p.InPlace = map[string]any{"tool": tool}, []target.Executable{{Path: tool, IsShared: true}}, new(true)
	p.runfile("_main/rows", "3")
	p.write("live/main.tf", "variable tool {}\nresource terraform_data seed {\nprovisioner \"local-exec\" { command = var.tool }\n}")
	if p.ok("apply", "-auto-approve"); fsutil.Load("live/seeded") != "33" {
		t.Errorf("the tool has written %q", fsutil.Load("live/seeded"))
	}
}
