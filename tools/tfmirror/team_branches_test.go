package main

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets"
)

// These helpers give directories different commits of one branch. Each commit has the name that its main.tf has as a comment.

type branchTeam struct {
	*gitTeam
	names map[string]string // by commit
}

// newBranchTeam has locked main at the commit "old" for prod and some other directories.
func newBranchTeam(t *testing.T, dirs ...string) *branchTeam {
	w := &branchTeam{newGitTeam(t), map[string]string{}}
	w.archives, w.source = map[string]string{}, sourceAt("main")
	w.advance("old")
	for _, dir := range append(dirs, "prod") {
		w.callRef(dir, "main")
	}
	w.lock(0)
	w.commit()
	return w
}

func sourceAt(ref string) string { return sharedRepository + "?ref=" + ref }

func (w *gitTeam) callRef(dir, ref string) {
	w.write(dir+"/main.tf", moduletest.Call("shared", sourceAt(ref), "")+localBackend)
}

// advance adds a commit to main. Its module has some further configuration.
func (w *branchTeam) advance(name string, configuration ...string) (commit string) {
	commit = w.repository.Commit(registry.Files{"main.tf": "# " + name + "\n" + strings.Join(configuration, ""), name + "/main.tf": ""})
	response := httptest.NewRecorder()
	w.reg.Handler().ServeHTTP(response, httptest.NewRequest(http.MethodGet, w.repository.ArchiveURL(commit), nil))
	w.names[commit], w.archives[commit] = name, filepath.Join(w.TempDir(), "archive")
	w.must(os.WriteFile(w.archives[commit], response.Body.Bytes(), 0o644))
	return commit
}

// expectCommits compares the commits of main with a text such as "dev:new prod:old", in --tree and under with_mirror.
func (w *branchTeam) expectCommits(want string) {
	w.Helper()
	var view struct{ Roots []resolution.Tree }
	w.must(json.Unmarshal([]byte(w.lock(0, "--tree", "--json")), &view))
	var got []string
	for _, tree := range view.Roots {
		tree.Walk(func(n, _ *resolution.Node) {
			if n.Kind == fact.OfModule && strings.Contains(n.Source, "ref=main") {
				got = append(got, tree.Root+":"+w.names[n.Version])
				w.expectServed(tree.Root, w.names[n.Version])
			}
		})
	}
	w.expectSame("commits", want, strings.Join(slices.Compact(got), " "))
	w.lock(0, "--check")
}

func (w *branchTeam) expectServed(dir, name string) {
	w.Helper()
	if w.read(dir+"/main.tf") == "" { // a unit, or a label
		return
	}
	defer os.RemoveAll(w.path(dir + "/.terraform"))
	locked := modinstall.For(locate.Find(fsutil.RealPath(w.path(dir)), w.dir, ""), w.servedMirror(), provider.Terraform, targets.RootsOf)
	_, err := locked.Install(w.Context(), modinstall.Command{Line: tfcli.CommandLine{Command: "init"}, OnlyLocked: true})
	w.must(err)
	if copies, _ := filepath.Glob(w.path(dir + "/.terraform/modules/*/" + name + "/main.tf")); len(copies) == 0 {
		w.Errorf("with_mirror does not give %s the commit %q", dir, name)
	}
}

// commitInFile returns the commit in a directory's current block of a Git ref, or "".
func (w *team) commitInFile(dir, source string) string {
	w.Helper()
	return strings.Join(w.recordOf(dir).All().Of(source).Where(tfversions.Block.IsCurrent).Versions(), " ")
}

// gitRequests returns the number of requests that the Git host gets during some steps.
func (w *gitTeam) gitRequests(steps func()) int {
	before := w.reg.Count(registry.Filter{Host: "github.com"})
	steps()
	return w.reg.Count(registry.Filter{Host: "github.com"}) - before
}
