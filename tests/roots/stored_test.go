//go:build unix

package roots

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/rogpeppe/go-internal/txtar"

	"rules_tf_mirror/tests/harness/testtools"
)

// storedVersion is the terraform that made the plans in testdata. No other version reads them.
const storedVersion = "1.15.5"

// storedRoots has the roots of that workspace with a saved plan, their states, and the value that the plan sets.
var storedRoots = []struct{ name, state, planned string }{
	{"plain", "old/plain/terraform.tfstate", "v2"},
	{"var", "old/var/terraform.tfstate", "flag"},
	{"varfile", "old/varfile/terraform.tfstate", "file"},
	{"selected", "old/selected/terraform.tfstate.d/blue/terraform.tfstate", "v2"},
	{"partial", "by-hand.tfstate", "v2"},
	{"http", "old/http.tfstate", "v2"},
	{"follows", "old/follows/plain.tfstate", "v2"},
	{"staged", "old/staged/terraform.tfstate", "v2"},
	{"app", "old/app/terraform.tfstate", "v2"},
}

// stored is the workspace that format generation 3 left.
type stored struct {
	monorepo
	server *httpStates
}

func testStoredFiles(m monorepo) {
	restore(m)
	m.sh(0, "bazel run @rules_tf_mirror//tf:sync -- --check; bazel build //old/...")
	m.run("new plans", testStoredBackends)
	m.run("saved plans", testStoredPlans)
	m.run("stale plans", testStoredStalePlans)
	m.run("out", testStoredOut)
	m.run("stale out", testStoredStaleOut)
}

// toolDigest is the formula of format generation 3. It must not follow changes of the product.
func toolDigest(m monorepo) string {
	file, err := filepath.EvalSymlinks(m.top + "/bin/terraform")
	m.must(err)
	return storedDigest(m, file+storedStat(m, file), nil)
}

func storedStat(m monorepo, file string) string {
	info, err := os.Stat(file)
	m.must(err)
	return fmt.Sprint(info.Size(), info.ModTime().UnixNano(), info.Mode())
}

func storedDigest(m monorepo, values ...any) string {
	text, err := json.Marshal(values)
	m.must(err)
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// unpack writes the files that a commit has left.
func (m monorepo) unpack(commit string) {
	archive, err := txtar.ParseFile("testdata/" + commit + ".txtar")
	m.must(err)
	source, err := filepath.Abs("../..")
	m.must(err)
	local := strings.NewReplacer("WORKSPACE_DIR", m.Dir, "TOOL_DIGEST", toolDigest(m), "TOOL_FILE", testtools.Terraform(m.TB),
		"SOURCE_DIR", source, "CACHE_DIR", m.top+"/expunged", "HOME_DIR", m.top, "HOST_PLATFORM", platform)
	for _, file := range archive.Files {
		var name, encoding string
		var mode fs.FileMode
		_, err := fmt.Sscanf(local.Replace(file.Name), "%s %o %s", &name, &mode, &encoding)
		m.must(err)
		text := local.Replace(string(file.Data))
		switch encoding {
		case "line":
			text = strings.TrimSuffix(text, "\n")
		case "link":
			m.must(os.MkdirAll(filepath.Dir(m.Path(name)), 0o755), os.Symlink(strings.TrimSuffix(text, "\n"), m.Path(name)))
			continue
		case "base64":
			data, err := base64.StdEncoding.DecodeString(string(file.Data))
			m.must(err)
			text = string(data)
		}
		m.write(name, text)
		m.must(os.Chmod(m.Path(name), mode))
	}
}

func restore(m monorepo) stored {
	m.sh(0, "rm -rf .bazel-tf old old-plans")
	m.unpack("827ffa8")
	server := m.startHTTPStates()
	server.put("prod", m.read("old/http.tfstate"))
	return stored{m, server}
}

func (m monorepo) requireStoredVersion() {
	if out, _ := m.sh(0, "terraform version"); !strings.HasPrefix(out, "Terraform v"+storedVersion+"\n") {
		m.Skipf("the stored plan files need terraform %s", storedVersion)
	}
}

func restorePlans(m monorepo) stored {
	m.requireStoredVersion()
	return restore(m)
}

// launch runs a root. The proxy stands for the recorded address of old/http, which cannot have the server's port.
func (s stored) launch(code int, root, args string) {
	s.Helper()
	s.withEnv("HTTP_PROXY="+s.server.url, "http_proxy="+s.server.url).sh(code, "bazel-bin/old/"+root+"/tf "+args)
	s.write("old/http.tfstate", s.server.get("prod"))
}

type storedState struct{ Lineage, Inputs string }

// states returns every state in the workspace, by file.
func (s stored) states() map[string]storedState {
	states := map[string]storedState{}
	files, _ := s.sh(0, "find . -name '*.tfstate'")
	for file := range strings.FieldsSeq(files) {
		if lineage := s.parseState(s.read(file)).Lineage; lineage != "" && !strings.Contains(s.read(file), `"backend": {`) {
			states[filepath.Clean(file)] = storedState{lineage, s.inputs(s.read(file))}
		}
	}
	return states
}

// Each root finds its state through the stored records. With other flags it plans again, so any terraform will do.
func testStoredBackends(m monorepo) {
	s := restore(m)
	want := s.states()
	for _, root := range storedRoots {
		s.launch(0, root.name, "apply -auto-approve -var=v=new")
		want[root.state] = storedState{want[root.state].Lineage, "new"}
	}
	m.equal(s.states(), want)
}

// Without -auto-approve and without input, only a saved plan can be applied.
func testStoredPlans(m monorepo) {
	s := restorePlans(m)
	want := s.states()
	for _, root := range storedRoots {
		s.launch(0, root.name, "apply")
		want[root.state] = storedState{want[root.state].Lineage, root.planned}
	}
	s.refuses("bazel-bin/old/destroy/tf apply")
	m.equal(s.states(), want)
	m.sh(0, "echo yes | bazel-bin/old/destroy/tf apply")
	m.equal(m.inputs(m.read("old/destroy/terraform.tfstate")), "")
}

func testStoredStalePlans(m monorepo) {
	s := restorePlans(m)
	s.launch(0, "net", "apply -auto-approve -var=v=v3")
	m.write("old/lib/text.txt", "edited\n")
	m.replace("old/staged/main.tf", "v2", "v3")
	m.replace("old/var/main.tf", "v1", "v3")
	want := s.states()
	for _, root := range []string{"app", "plain", "staged", "var"} {
		m.refuses("bazel-bin/old/" + root + "/tf apply")
	}
	m.refuses("TF_VAR_v=v3 bazel-bin/old/partial/tf apply")
	m.equal(s.states(), want)

	s.launch(0, "staged", "plan")
	s.launch(0, "staged", "apply")
	m.equal(m.inputs(m.read("old/staged/terraform.tfstate")), "v3")
}

func testStoredOut(m monorepo) {
	s := restorePlans(m)
	want := s.states()
	// A new plan would have the edited value.
	m.replace("old/out/net/more.tf", `default = "more"`, `default = "edited"`)
	r := m.want(0, "roots apply --auto-approve --from=old-plans", "net=applied app=applied same=unchanged dns=applied")
	m.equal(r.Total["add"], 3)
	for _, root := range []string{"net", "app", "dns"} {
		file := "old/out/" + root + "/terraform.tfstate"
		want[file] = storedState{want[file].Lineage, "v1 more"}
	}
	m.equal(s.states(), want)
	m.want(0, "roots plan //old/out/same:tf --out=old-plans", "same=unchanged")
}

func testStoredStaleOut(m monorepo) {
	s := restorePlans(m)
	s.launch(0, "out/net", "apply -auto-approve -var=v=v3")
	want := s.states()
	m.want(1, "roots apply --auto-approve --from=old-plans //old/out/app:tf //old/out/same:tf", "app=planned same=planned")
	m.equal(s.states(), want)
}
