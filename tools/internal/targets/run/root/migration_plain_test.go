package root

import (
	"regexp"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
)

// applyWithoutBazel deploys the module with the plain tool alone, and a setting for its backend.
func (p *project) applyWithoutBazel(kind, setting string) {
	p.write("live/backend.tf", backendBlock(kind, ""))
	p.plain("init", "-backend-config="+setting)
	p.plain("apply", "-auto-approve")
}

// advisedSource returns the -from flag in a message.
func advisedSource(message string) string { return regexp.MustCompile(`-from=\S+`).FindString(message) }

// Only the plain tool has initialized the directory. Its own migration would copy the state, so the root's must not succeed without.
func TestMigrationAfterPlainInit(t *testing.T) {
	migrate := []string{"init", "-migrate-state", "-force-copy"}
	for name, c := range map[string]struct {
		deploy func(p *project, url string)
		args   []string
		from   string
	}{
		"local": {
			func(p *project, _ string) { p.applyWithoutBazel("local", "path=old.tfstate") }, migrate, "local:live/old.tfstate",
		},
		"remote": {
			func(p *project, url string) { p.applyWithoutBazel("http", "address="+url+"/old") }, []string{"init", "-force-copy"}, "http:URL/old",
		},
		"TF_DATA_DIR": {func(p *project, _ string) {
			p.Setenv("TF_DATA_DIR", p.top+"/data")
			p.applyWithoutBazel("local", "path=old.tfstate")
		}, []string{"init", "-migrate-state"}, "local:live/old.tfstate"},
		"declared workspace": {func(p *project, _ string) {
			p.applyWithoutBazel("local", "workspace_dir=old.d")
			p.plain("workspace", "new", "prod")
			p.plain("apply", "-auto-approve")
			p.plain("workspace", "select", "default")
			p.Workspace = "prod"
		}, migrate, "local:live/old.d/prod/terraform.tfstate"},
		"selected workspace without a backend": {func(p *project, _ string) {
			p.plain("workspace", "new", "prod")
			p.plainApply()
		}, migrate, "local:live/terraform.tfstate.d/prod/terraform.tfstate"},
	} {
		t.Run(name, func(t *testing.T) {
			p := withTerraform(t)
			url := p.serveStates()
			c.deploy(p, url)
			p.write("live/backend.tf", backendBlock("local", ""))
			p.BackendConfig = tfcli.Settings{"path": "new.tfstate", "workspace_dir": "new.d"}
			from := advisedSource(p.stops(backend.ErrMigration, c.args...))
			if want := "-from=" + strings.Replace(c.from, "URL", url, 1); from != want {
				t.Fatalf("got %q, want %q", from, want)
			}
			p.ok(append(migrate, from)...)
			p.unchanged()
			p.ok(c.args...) // a script may repeat it
		})
	}
}

// A plan of the empty state does not make the root forget the plain tool's. Only -reconfigure starts anew, as it does there.
func TestMigrationAfterPlainInitAndPlan(t *testing.T) {
	withBoth(t, func(p *project) {
		url := p.serveStates()
		p.applyWithoutBazel("http", "address="+url+"/old")
		p.BackendConfig = tfcli.Settings{"address": url + "/new"}
		p.want(0, "1 to add", "plan")
		p.stops(backend.ErrMigration, "init", "-force-copy")
		p.want(0, "initialized", "init", "-reconfigure")
		p.want(0, "1 to add", "plan")
	})
}

func TestMigrationWithNothingLeftByPlainInit(t *testing.T) {
	for name, prepare := range map[string]func(p *project, url string){
		"same state":  func(p *project, url string) { p.applyWithoutBazel("http", "address="+url+"/prod") },
		"empty state": func(p *project, url string) { p.plain("init", "-backend-config=address="+url+"/old") },
		"state of another root": func(p *project, url string) {
			p.applyWithoutBazel("http", "address="+url+"/dev")
			p.write("live/BUILD.bazel", `tf_root_module(name = "dev", module = ":live", backend_config = {"address": "`+url+`/dev"})`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := withTerraform(t)
			url := p.serveStates()
			p.write("live/backend.tf", backendBlock("http", ""))
			prepare(p, url)
			p.BackendConfig = tfcli.Settings{"address": url + "/prod"}
			p.want(0, "nothing to copy", "init", "-migrate-state", "-force-copy")
		})
	}
}

// The plain tool offers this migration without a flag.
func TestCloudBlockAfterPlainInit(t *testing.T) {
	p := withTerraform(t)
	p.applyWithoutBazel("local", "path=old.tfstate")
	p.write("live/backend.tf", "")
	p.useCloud()
	p.Workspace = "app"
	if from := advisedSource(p.stops(backend.ErrMigration, "init")); from != "-from=local:live/old.tfstate" {
		t.Errorf("got %q", from)
	}
	p.ok("init", "-reconfigure")
}

func TestUndeclaredMigrationAfterPlainInit(t *testing.T) {
	for name, c := range map[string]struct {
		block string
		args  []string
	}{
		"edited block": {`path = "new.tfstate"`, []string{"init", "-migrate-state"}},
		"flag":         {"", []string{"init", "-force-copy", "-backend-config=path=new.tfstate"}},
	} {
		t.Run(name, func(t *testing.T) {
			p := withTerraform(t)
			p.applyWithoutBazel("local", "path=old.tfstate")
			p.write("live/backend.tf", backendBlock("local", c.block))
			p.ok(append(c.args, "-force-copy", advisedSource(p.stops(backend.ErrMigration, c.args...)))...)
			p.unchanged()
		})
	}
	t.Run("same backend", func(t *testing.T) {
		p := withTerraform(t)
		p.applyWithoutBazel("local", "path=old.tfstate")
		p.want(0, "nothing to copy", "init", "-migrate-state")
		p.unchanged()
	})
}
