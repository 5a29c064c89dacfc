package affected

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

var (
	planSeed  = flag.Uint64("plan-seed", 1, "the seed of TestEditsAgainstPlans")
	planEdits = flag.Int("plan-edits", 10, "the number of its edits")
)

// generator writes a repository whose directories read data files, modules and states in random ways. Each "0!" in a file is a value that
// may reach an output.
type generator struct {
	*rand.Rand
	files texts
	dirs  []string // the deployed ones, each after those that it reads
	data  []string
}

func (g *generator) pick(all []string) string { return all[g.IntN(len(all))] }

// reading returns an expression that depends on a data file, for a module two levels below the top.
func (g *generator) reading(dir string) string {
	file := g.pick(g.data)
	up, folder := `${path.module}/../../`, path.Dir(file)
	uncomputable := folder + "/one.txt" // such a path matches no documentation
	switch g.IntN(7) {
	case 0:
		return fmt.Sprintf(`templatefile("%s%s", {})`, up, file)
	case 1:
		return fmt.Sprintf(`[for name in fileset("%s%s", "*.txt") : filesha1("%[1]s%[2]s/${name}")]`, up, folder)
	case 2:
		g.files[dir+"/linked"] = linkTo + "../../" + file
		return `file("${path.module}/linked")`
	case 3:
		g.files[dir+"/pointer"] = "../../" + uncomputable
		return `file(format("%s/%s", path.module, file("${path.module}/pointer")))`
	case 4:
		return fmt.Sprintf(`[for name in [%q] : file("%s${name}")]`, file, up)
	case 5:
		g.files[dir+"/outer.tpl"] = `${file("${dir}/../../` + uncomputable + `")}`
		return `templatefile("${path.module}/outer.tpl", { dir = path.module })`
	}
	return fmt.Sprintf(`try(file("%s%s"), null)`, up, file)
}

// module returns the text of a directory that reads a file, and may call one of the first shared modules.
func (g *generator) module(dir string, shared int, more ...string) (text string) {
	values := append(more, `"0!"`, g.reading(dir))
	if shared > 0 && g.IntN(3) == 0 {
		name := fmt.Sprint("m", g.IntN(shared))
		text, values = calls("../../modules/"+name), append(values, "module."+name+".v")
	}
	return text + gives("["+strings.Join(values, ", ")+"]")
}

const sharedModules = 3

// A build copies code, which no configuration names, to built, which Git ignores.
const code, built = "services/web/code.txt", "dist/web.txt"

func generate(random *rand.Rand) *generator {
	g := &generator{Rand: random, files: texts{"README.md": "0!", code: "0!", "dist/.gitignore": path.Base(built)}}
	for _, dir := range []string{"data/a", "data/b", "live/r0", "live/r3", "modules/m1"} {
		g.data = append(g.data, dir+"/one.txt", dir+"/README.md")
	}
	for _, file := range g.data {
		g.files[file] = "0!"
	}
	for i := range sharedModules {
		dir := fmt.Sprint("modules/m", i)
		g.files[dir+"/main.tf"] = g.module(dir, i)
	}
	for _, i := range g.Perm(5) { // so that the alphabet does not give the order
		dir, text, values := fmt.Sprint("live/r", i), "terraform {\n  backend \"local\" {}\n}\nvariable \"v\" {}\n", []string{"var.v"}
		g.files[dir+"/terraform.tfvars"] = `v = "0!"`
		if len(g.dirs) > 0 && g.IntN(3) == 0 {
			g.files[dir+"/terraform.tfvars"] = linkTo + "../../" + g.pick(g.dirs) + "/terraform.tfvars"
		}
		if len(g.dirs) > 0 && g.IntN(2) == 0 {
			text += fmt.Sprintf("data \"terraform_remote_state\" \"it\" {\n  backend = \"local\"\n"+
				"  config = { path = \"../../%s/terraform.tfstate\" }\n}\n", g.pick(g.dirs))
			values = append(values, "data.terraform_remote_state.it.outputs.v")
		}
		if i == 0 || g.IntN(5) == 0 {
			values = append(values, `filesha1("${path.module}/../../`+built+`")`)
		}
		g.files[dir+"/main.tf"], g.dirs = text+g.module(dir, sharedModules, values...), append(g.dirs, dir)
	}
	return g
}

// addUnits adds two Terragrunt units, of which the first in the alphabet depends on the other.
func (g *generator) addUnits() {
	g.files["units/values.hcl"] = `locals { v = "0!" }`
	for _, name := range []string{"b", "a"} {
		dir, source, dependency := "units/"+name, "sources/"+name, ""
		g.files[source+"/main.tf"] = "variable \"v\" {}\n" + g.module(source, sharedModules, "var.v")
		values := `"0!", read_terragrunt_config(find_in_parent_folders("values.hcl")).locals.v, file("../../` + g.pick(g.data) + `")`
		if name == "a" {
			values, dependency = values+", dependency.it.outputs.v", dependsOn("../b")
		}
		g.files[dir+"/terragrunt.hcl"] = unit("../..//"+source, "inputs = { v = jsonencode(["+values+"]) }", dependency)
		g.dirs = append(g.dirs, dir)
	}
}

// The oracle is the real tool: a directory's plan differs if it has changes once the directories before it are applied.
func TestEditsAgainstPlans(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	terraform, g := testtools.Terraform(t), generate(rand.New(rand.NewPCG(*planSeed, 0)))
	terragrunt := testtools.Optional(t, "TERRAGRUNT")
	g.addUnits()
	r := newRepository(t, g.files)
	run := func(dir string, args ...string) (hasChanges bool) {
		cmd := exec.CommandContext(t.Context(), terraform, args...)
		if strings.HasPrefix(dir, "units/") {
			cmd = exec.CommandContext(t.Context(), terragrunt, args...)
		}
		cmd.Dir, cmd.Env = filepath.Join(r.dir, dir), append(os.Environ(), "TG_TF_PATH="+terraform, "CHECKPOINT_DISABLE=1")
		out, err := cmd.CombinedOutput()
		if hasChanges = cmd.ProcessState.ExitCode() == 2; err != nil && !hasChanges {
			t.Fatalf("%s: %v\n%s", dir, err, out)
		}
		return hasChanges
	}
	build := func() { r.write(texts{built: fsutil.Load(filepath.Join(r.dir, code))}) }
	build()
	for _, dir := range g.dirs {
		run(dir, "init")
		run(dir, "apply", "-auto-approve")
	}
	editable := xslices.Filter(slices.Sorted(maps.Keys(g.files)), func(name string) bool { return strings.Contains(g.files[name], "0!") })
	differed := 0
	for i := range *planEdits {
		name := g.pick(editable)
		if i == 0 {
			name = code
		}
		text := strings.Replace(fsutil.Load(filepath.Join(r.dir, name)), "0!", "00!", 1)
		if strings.HasSuffix(name, ".txt") && name != code && g.IntN(3) == 0 {
			name = path.Join(path.Dir(name), fmt.Sprint(g.Uint32(), ".txt"))
		}
		r.write(texts{name: text})
		r.commit()
		listed, _, _ := r.list("HEAD~")
		build() // a pipeline selects first
		for _, dir := range g.dirs {
			if !run(dir, "plan", "-detailed-exitcode") {
				continue
			}
			if differed++; !slices.Contains(strings.Fields(names(listed)), dir) {
				t.Errorf("-plan-seed=%d: an edit of %s changes the plan of %s, but selects only %q", *planSeed, name, dir, names(listed))
			}
			run(dir, "apply", "-auto-approve")
		}
	}
	if differed == 0 {
		t.Error("no edit has changed a plan")
	}
}
