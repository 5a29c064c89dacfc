package root

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/fastplan"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// withAllTools runs a test with terraform, the oldest supported terraform, and tofu.
func withAllTools(t *testing.T, test func(*project)) {
	withBoth(t, test)
	t.Run("oldest", func(t *testing.T) { test(newProject(t, provider.Terraform, testtools.OldestTerraform(t))) })
}

// useFastPlans sets the flag, and notes each plan, show and apply. A script "before-COMMAND" runs once before that command.
func (p *project) useFastPlans() {
	p.FastPlans = true
	p.Setenv(fastplan.ModeVariable, "always")
	p.mayFallBack = true
	wrapper := p.top + "/" + string(p.tool)
	testtools.WriteScript(p, wrapper, fmt.Sprintf(`#!/bin/sh
top=$(dirname "$0")
if [ -f "$top/before-$1" ]; then mv "$top/before-$1" "$top/hook" && sh "$top/hook"; fi
case "$1 $TF_REATTACH_PROVIDERS" in
*'"Pid"'*) echo "fast-$1" ;;
plan\ * | show\ * | apply\ * | destroy\ * | refresh\ * | import\ *) echo "$1" ;;
esac >>"$top/commands"
exec %q "$@"
`, p.program))
	p.program = wrapper
}

// wantCommands checks the commands since the last call, as in "fast-plan apply".
func (p *project) wantCommands(want string) {
	p.Helper()
	if got := strings.Join(strings.Fields(fsutil.Load(p.top+"/commands")), " "); got != want {
		p.Fatalf("the commands were %q, want %q", got, want)
	}
	p.must(os.RemoveAll(p.top + "/commands"))
}

// useBinary gives a provider to the mirror and to the plain tool, and returns the directory of its package.
func (p *project) useBinary(name, binary string) (dir string) {
	source := p.tool.DefaultHost() + "/hashicorp/" + name
	below := filepath.Join(source, "1.0.0", runtime.GOOS+"_"+runtime.GOARCH)
	dir = filepath.Join(p.top, "prod.runfiles", name, "mirror", below)
	p.must(fsutil.Link(binary, filepath.Join(dir, "terraform-provider-"+name)), fsutil.Link(dir, filepath.Join(p.top, "plugins", below)))
	p.mirror.Packages = append(p.mirror.Packages, stage.Package{
		Source: source, Version: "1.0.0", Stamp: p.runfile(name+"/package.json", ""), SHA256: digest.Of(name),
	})
	return dir
}

// twins has one configuration in two directories: the launcher runs "live" with fast plans, and the plain tool runs "bare".
// In their files, TWIN stands for a name that differs between them.
type twins struct {
	*project
	binary string // the plain tool
}

var twinDirs = []string{"live", "bare"}

func newTwins(p *project) twins {
	w := twins{p, p.program}
	p.useFastPlans()
	return w
}

func (w twins) writeBoth(name, text string) {
	for _, dir := range twinDirs {
		w.write(dir+"/"+name, strings.ReplaceAll(text, "TWIN", "twin-"+dir))
	}
}

func (w twins) initBare() {
	w.Helper()
	if code, out := w.bare("init"); code != 0 {
		w.Fatal(out)
	}
}

func (w twins) wantSameFile(name, part string) {
	w.Helper()
	live := strings.ReplaceAll(fsutil.Load(w.checkout+"/live/"+name), "twin-live", "twin-bare")
	if bare := fsutil.Load(w.checkout + "/bare/" + name); live != bare || !strings.Contains(live, part) {
		w.Fatalf("%s has\n%s\nwant %q, and as with the plain tool:\n%s", name, live, part, bare)
	}
}

func (w twins) since(version string) bool { return testtools.AtLeast(w, w.binary, version) }

func (w twins) bare(args ...string) (code int, out string) {
	w.Helper()
	var output bytes.Buffer
	cmd := exec.CommandContext(w.Context(), w.binary, args...)
	cmd.Dir = w.checkout + "/bare"
	cmd.Stdout = &output
	cmd.Stderr = &output
	code, err := process.ExitCode(cmd.Run())
	w.must(err)
	return code, output.String()
}

// both runs a command on each twin, and returns the outputs. Paths are relative to the twin.
func (w twins) both(code int, args ...string) (live, bare string) {
	w.Helper()
	w.Chdir(w.checkout + "/live")
	bareCode, bare := w.bare(args...)
	liveCode, live, err := w.run(args...)
	if err != nil || liveCode != code || bareCode != code {
		w.Fatalf("%q: %v; want exit code %d.\nlauncher, %d:\n%s\nplain tool, %d:\n%s", args, err, code, liveCode, live, bareCode, bare)
	}
	return live, bare
}

// step plans and applies on each twin, and compares the plans and the states. changes is what the plan must do.
func (w twins) step(changes string, flags ...string) {
	w.Helper()
	w.both(0, append([]string{"plan", "-input=false", "-out=tfplan"}, flags...)...)
	live, bare := w.both(0, "show", "-json", "tfplan")
	w.equalJSON("plan", live, bare)
	if got := w.changesIn(live); got != changes {
		w.Fatalf("the plan has %q, want %q", got, changes)
	}
	w.both(0, "apply", "tfplan")
	w.equalJSON("state", fsutil.Load(w.checkout+"/live/terraform.tfstate"), fsutil.Load(w.checkout+"/bare/terraform.tfstate"))
	w.wantCommands("fast-plan fast-show apply")
}

func (w twins) equalJSON(what, live, bare string) {
	w.Helper()
	if diff := gocmp.Diff(w.normalize(bare, "bare"), w.normalize(live, "live")); diff != "" {
		w.Fatalf("%s: -plain +fast:\n%s", what, diff)
	}
}

// normalize removes what also differs between two runs of the plain tool.
func (w twins) normalize(text, dir string) (object map[string]any) {
	w.Helper()
	w.must(tfcli.DecodeOutput([]byte(strings.ReplaceAll(text, "twin-"+dir, "TWIN")), &object))
	for _, key := range []string{"timestamp", "lineage", "serial"} {
		delete(object, key)
	}
	for _, key := range []string{"relevant_attributes", "check_results"} {
		unordered, _ := object[key].([]any)
		slices.SortFunc(unordered, func(a, b any) int { return cmp.Compare(encode(a), encode(b)) })
	}
	return object
}

// changesIn summarizes a plan's JSON, as in "drift demo_file.a, update demo_file.a".
func (w twins) changesIn(text string) string {
	type resource struct {
		Address string
		From    string `json:"previous_address"`
		Change  struct {
			Actions   []string
			Importing json.RawMessage
		}
	}
	var plan struct {
		Drift   []resource `json:"resource_drift"`
		Changes []resource `json:"resource_changes"`
	}
	w.must(tfcli.DecodeOutput([]byte(text), &plan))
	var all []string
	for _, r := range plan.Drift {
		all = append(all, "drift "+r.Address)
	}
	for _, r := range plan.Changes {
		switch action := strings.Join(r.Change.Actions, "+"); {
		case r.From != "":
			all = append(all, "move "+r.Address)
		case r.Change.Importing != nil:
			all = append(all, "import "+r.Address)
		case action != "no-op" && action != "open": // tofu lists ephemeral resources
			all = append(all, action+" "+r.Address)
		}
	}
	return strings.Join(all, ", ")
}
