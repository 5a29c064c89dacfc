package root

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/serve/fastplan"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const chainedDemo = `data "demo_text" "a" { input = "a" }
provider "demo" {
  alias    = "b"
  greeting = data.demo_text.a.greeting
}
data "demo_text" "b" {
  provider = demo.b
  input    = "b"
}
provider "demo" {
  alias    = "c"
  greeting = data.demo_text.b.greeting
}
`

// useDefaultFastPlans is useFastPlans without the override. The demo provider's package gets a size.
func (p *project) useDefaultFastPlans(demo string, padding int64) {
	p.useFastPlans()
	p.Setenv(fastplan.ModeVariable, "")
	file := filepath.Join(p.useBinary("demo", demo), "padding")
	p.must(fsutil.Save(file, ""), os.Truncate(file, padding))
}

// plansSilently plans, and checks the path that it took.
func (p *project) plansSilently(commands string) {
	p.Helper()
	if code, out, err := p.run("plan"); code != 0 || err != nil || strings.Contains(out, "Fast plans") {
		p.Fatalf("exit code %d, %v; want no word of fast plans:\n%s", code, err, out)
	}
	p.wantCommands(commands)
}

func TestFastPlansOnlyWhereTheyPay(t *testing.T) {
	demo := buildDemo(t)
	t.Run("small provider", func(t *testing.T) {
		p := withTerraform(t)
		p.useDefaultFastPlans(demo, 0)
		p.write("live/main.tf", demoFile)
		p.plansSilently("plan")
		p.Setenv(fastplan.ModeVariable, "explain")
		p.want(0, "Fast plans are not used", "plan")
		p.wantCommands("plan")
	})
	t.Run("large provider", func(t *testing.T) {
		p := withTerraform(t)
		p.useDefaultFastPlans(demo, 100<<20)
		p.write("live/main.tf", demoFile)
		p.plansSilently("fast-plan")
		p.write("live/main.tf", chainedDemo)
		p.plansSilently("plan")
	})
	t.Run("large remote state", func(t *testing.T) {
		p := withTerraform(t)
		p.useDefaultFastPlans(demo, 100<<20)
		state := `{"version": 4, "serial": 1, "lineage": "a", "resources": [],
			"outputs": {"it": {"type": "string", "sensitive": true, "value": "` + strings.Repeat("x", 2<<20) + `"}}}`
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, state) }))
		defer server.Close()
		p.write("live/main.tf", demoFile+backendBlock("http", `address = "`+server.URL+`"`))
		p.plansSilently("plan") // although with_mirror would keep the proxies for this size
		p.plansSilently("plan")
		state = `{"version": 4, "serial": 2, "lineage": "a", "resources": []}`
		p.plansSilently("plan") // which notices that the state has shrunk
		p.plansSilently("fast-plan")
	})
}
