package root

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/plancheck"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// useCloud adds a cloud block. The server has just enough for local execution, and forgets each state that it is sent.
func (p *project) useCloud() {
	const workspace = `{"data": {"type": "workspaces", "id": "ws-1",
		"attributes": {"name": "app", "terraform-version": "latest", "execution-mode": "local"}}}`
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("TFP-API-Version", "2.6")
		switch path.Base(r.URL.Path) {
		case "ping", "upload":
		case "entitlement-set":
			fmt.Fprint(w, `{"data": {"type": "entitlement-sets", "id": "org-1", "attributes": {"operations": true}}}`)
		case "app", "ws-1", "lock", "unlock":
			fmt.Fprint(w, workspace)
		case "state-versions", "sv-1":
			fmt.Fprintf(w, `{"data": {"type": "state-versions", "id": "sv-1", "attributes":
				{"hosted-state-upload-url": %q, "hosted-json-state-upload-url": %[1]q}}}`, "http://"+r.Host+"/upload")
		case "vars", "all-vars":
			fmt.Fprint(w, `{"data": []}`)
		default:
			http.NotFound(w, r)
		}
	}))
	p.Cleanup(server.Close)
	host := server.Listener.Addr().String()
	p.must(fsutil.Save(p.top+"/cli.tfrc", fmt.Sprintf("credentials %q { token = \"test\" }\nhost %[1]q { services = { \"tfe.v2\" = %q } }",
		host, server.URL+"/api/v2/")))
	p.write("live/cloud.tf", fmt.Sprintf("terraform {\ncloud {\nhostname = %q\norganization = \"acme\"\nworkspaces { name = \"app\" }\n}\n}",
		host))
}

// A cloud block names its workspace, and its plans are not saved.
func TestCloudBlock(t *testing.T) {
	p := withTerraform(t)
	p.useCloud()
	for range 2 {
		p.want(0, "1 to add", "plan")
	}
	p.write("live/.terraform/environment", "app")   // as a plain init selects it
	p.want(1, "", "workspace", "select", "default") // the root stays in app
	p.want(0, "1 to add", "plan")
	if outputs := p.step(step.Request{Action: step.Outputs}).Reading.Outputs; outputs == nil || len(outputs) > 0 {
		t.Errorf("a workspace without a state has the outputs %#v", outputs)
	}
	if plans := fsutil.ListFiles(target.StoreName + "/live+prod/plans"); strings.Join(plans, " ") != "app.planned" { // only the record
		t.Errorf("saved %q", plans)
	}
	p.check("true")
	for _, args := range [][]string{{"plan"}, {"apply", "-auto-approve"}, {"destroy", "-auto-approve"}} {
		p.stops(plancheck.ErrNoPlan, args...)
	}
}

func TestHostedApplyHasFlagsOfPlan(t *testing.T) {
	p := withTerraform(t)
	p.useCloud()
	p.write("live/more.tf", `resource "terraform_data" "more" { count = 3 }`)
	p.want(0, "1 to add", "plan", "-target=terraform_data.it")
	p.want(0, "1 added", "apply", "-auto-approve")

	p.Setenv("TF_CLI_ARGS_plan", "-target=terraform_data.it")
	p.stdin = encode(step.Request{Action: step.PlanAndApply})
	_, log, err := p.run(step.Command)
	if changes, _ := tfcli.ReadPlanText(log); err != nil || tfcli.Count(changes).Add != 1 || !strings.Contains(log, "1 added") {
		t.Errorf("%v\n%s", err, log)
	}
}
