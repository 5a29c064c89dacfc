//go:build unix

package roots

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
)

// stateServer is an http backend for one state.
type stateServer struct {
	mutex sync.Mutex
	state []byte
	reads int
}

func (s *stateServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if r.Method == http.MethodPost {
		s.state, _ = io.ReadAll(r.Body)
		return
	}
	s.reads++
	_, _ = w.Write(s.state)
}

// takeReads returns the number of reads since the last call.
func (s *stateServer) takeReads() (n int) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	n, s.reads = s.reads, 0
	return n
}

func testRemoteState(m monorepo) {
	var backend stateServer
	server := httptest.NewServer(&backend)
	defer server.Close()
	m.root("far/hub", fmt.Sprintf("terraform {\nbackend \"http\" { address = %q }\n}\n", server.URL)+output("id", `"v1"`), "", "")
	for _, dir := range []string{"far/spokes/a", "far/spokes/b"} {
		m.root(dir, `variable "id" {}`, "", `tfvars_from = {"id": "//far/hub:tf#id"}`)
	}
	m.root("far/reader", fmt.Sprintf("data \"terraform_remote_state\" \"hub\" {\nbackend = \"http\"\nconfig = { address = %q }\n}\n",
		server.URL)+output("id", "data.terraform_remote_state.hub.outputs.id"), "", `after = ["//far/spokes/a:tf"]`)

	m.want(0, "roots plan //far/...", "hub=planned a=waiting b=waiting reader=waiting")
	m.want(0, "roots apply --auto-approve //far/hub:tf", "hub=applied")
	backend.takeReads()
	m.want(0, "roots plan //far/spokes/a:tf", "a=unchanged")
	forOne := backend.takeReads()
	m.want(0, "roots plan //far/spokes/...", "a=unchanged b=unchanged")
	m.equal(backend.takeReads(), forOne)

	// Another run changes an output of an indirect upstream root, after the review.
	m.want(0, "roots plan //far/reader:tf --out=before", "reader=planned")
	m.replace("far/hub/main.tf", "v1", "v2")
	m.want(0, "roots apply --auto-approve //far/hub:tf", "hub=applied")
	m.want(1, "roots apply --auto-approve --from=before --out=after", "reader=planned")
	m.want(0, "roots apply --auto-approve --from=after", "reader=applied")
	out, _ := m.sh(0, "terraform -chdir=far/reader output -raw id")
	m.equal(out, "v2")

	// A missing output is a mistake unless an earlier root is about to add it.
	m.replace("far/reader/main.tf", "outputs.id", "outputs.name")
	m.want(1, "roots plan //far/reader:tf", "reader=failed")
	m.write("far/hub/more.tf", output("name", `"hub"`))
	m.want(0, "roots plan //far/hub:tf //far/reader:tf", "hub=planned reader=waiting")
}
