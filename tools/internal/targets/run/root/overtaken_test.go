package root

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/migration"
)

// Other runs write to both states right after the copy.
func TestOvertakenMigration(t *testing.T) {
	p := withTerraform(t)
	var mutex sync.Mutex
	states := map[string]string{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mutex.Lock()
		defer mutex.Unlock()
		text, exists := states[r.URL.Path]
		switch body, _ := io.ReadAll(r.Body); {
		case r.Method == http.MethodPost && r.URL.Path == "/new" && !exists:
			states["/old"] = strings.ReplaceAll(states["/old"], `"one"`, `"two"`)
			states["/new"] = strings.Replace(string(body), `"name": "it"`, `"name": "of_other_run"`, 1)
		case r.Method == http.MethodPost:
			states[r.URL.Path] = string(body)
		case exists:
			_, _ = io.WriteString(w, text)
		default:
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	p.write("live/backend.tf", backendBlock("http", ""))
	p.rule("address", server.URL+"/old", "")
	p.ok("apply", "-auto-approve")
	p.rule("address", server.URL+"/new", "")
	migrate := []string{"init", "-force-copy", "-from=http:" + server.URL + "/old"}
	p.stops(migration.ErrUnconfirmed, migrate...)
	p.stops(backend.ErrMigration, migrate...)

	// The steps that both errors print.
	p.rule("address", server.URL+"/old", "")
	code, old, err := p.run("state", "pull")
	if code != 0 || err != nil {
		t.Fatal(code, err, old)
	}
	p.write("old.tfstate", old[strings.Index(old, "{"):])
	p.rule("address", server.URL+"/new", "")
	p.ok("init", "-reconfigure")
	p.want(0, "of_other_run", "state", "pull")
	p.ok("state", "push", "-force", "old.tfstate")
	p.unchanged("-var=text=two")
}
