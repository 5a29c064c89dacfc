package root

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
)

func (p *project) useLocal(path string) {
	p.Backend = encode(tfcli.Settings{tfcli.Local: tfcli.Settings{"path": path}})
}

// Whatever becomes of the backend, no run begins a new state by accident, or touches the old one.
func TestBackendAttribute(t *testing.T) {
	for name, block := range map[string]string{"staged": "", "in place": backendBlock(tfcli.Local, "")} {
		t.Run(name, func(t *testing.T) {
			withBoth(t, func(p *project) {
				p.write("live/backend.tf", block)
				testBackendAttribute(p)
			})
		})
	}
}

func testBackendAttribute(p *project) {
	const old = "live/terraform.tfstate"
	p.plainApply()
	before := fsutil.Load(old)
	p.useLocal("prod.tfstate")
	p.stops(backend.ErrBypassedState, "apply", "-auto-approve")
	p.ok("state", "push", old)
	p.want(0, "1 changed", "apply", "-auto-approve", "-var=text=newer")
	p.forget()
	p.ok("init", "-force-copy") // must not bring back the old state
	p.unchanged("-var=text=newer")

	// A second root module in the directory has a state of its own.
	p.Label = "//live:dev"
	p.useLocal("dev.tfstate")
	p.ok("init")
	p.stops(backend.ErrBypassedState, "plan")
	p.ok("init", "-reconfigure")
	p.want(0, "1 added", "apply", "-auto-approve")

	// A saved plan is for the backend that it was made with.
	p.ok("plan", "-var=text=two")
	p.useLocal("${1+1}.tfstate")
	p.stops(session.ErrInit, "apply")
	p.ok("init", "-migrate-state", "-force-copy")
	p.stops(errLostFlags, "apply")
	p.unchanged()
	p.wantStates("live/${1+1}.tfstate", "live/dev.tfstate", "live/prod.tfstate", old)

	p.Backend = ""
	if p.stops(session.ErrInit, "plan"); fsutil.Load(old) != before {
		p.Errorf("the old state is now\n%s", fsutil.Load(old))
	}
}

// An init that fails after recording its backend does not hide a later edit of the attribute.
func TestAttributeAfterFailedInit(t *testing.T) {
	p := withTerraform(t)
	p.useProviders("random")
	p.write("live/main.tf", backendBlock(tfcli.Local, "")+pet)
	p.useLocal("prod.tfstate")
	p.ok("apply", "-auto-approve")
	p.forget()
	p.write("live/main.tf", backendBlock(tfcli.Local, ""))
	packages := p.mirror.Packages
	p.mirror.Packages = nil
	p.stops(session.ErrInit, "plan")
	p.mirror.Packages = packages
	p.useLocal("dev.tfstate")
	p.stops(session.ErrInit, "plan")
}

func TestBypassedState(t *testing.T) {
	for name, arrange := range map[string]func(*project){
		"named in the block": func(p *project) {
			p.write("live/backend.tf", backendBlock(tfcli.Local, `path = "../states/live.json"`))
			p.plainApply()
		},
		"remote in a fresh checkout": func(p *project) {
			p.write("live/backend.tf", backendBlock("http", `address = "`+p.serveStates()+`/live"`))
			p.plainApply()
			p.must(os.RemoveAll("live/.terraform"))
		},
		"named on the command line": func(p *project) { p.plain("apply", "-auto-approve", "-state=any-name") },
		"beside the module":         func(p *project) { p.plainApply(); p.Label = "//envs:prod" },
		"of a renamed target":       func(p *project) { p.ok("apply", "-auto-approve"); p.Label = "//live:renamed" },
		"of a workspace":            func(p *project) { p.plain("workspace", "new", "blue"); p.plainApply() },
	} {
		t.Run(name, func(t *testing.T) {
			p := withTerraform(t)
			arrange(p)
			p.useLocal("new.tfstate")
			p.stops(backend.ErrBypassedState, "plan")
			p.ok("init", "-migrate-state", "-force-copy")
			p.unchanged()
		})
	}
}

// Root modules of one package do not take each other's state.
func TestTwoRoots(t *testing.T) {
	p := withTerraform(t)
	p.write("live/BUILD.bazel", `[tf_root_module(name = name) for name in ["staging", "prod"]]`)
	for _, name := range []string{"staging", "prod"} {
		p.Label = "//live:" + name
		p.useLocal(name + ".tfstate")
		p.want(0, "1 added", "apply", "-auto-approve")
		p.ok("workspace", "new", "blue")
		p.want(0, "1 added", "apply", "-auto-approve")
	}
}

// The settings of a partial configuration are adopted from the plain tool, and survive changes of mode.
func TestPartialBackend(t *testing.T) {
	withBoth(t, func(p *project) {
		p.write("live/backend.tf", backendBlock(tfcli.Local, ""))
		p.write("live/prod.tfbackend", `path = "prod.tfstate"`)
		p.want(0, "1 to add", "plan")
		p.plain("init", "-backend-config=prod.tfbackend")
		p.plain("apply", "-auto-approve")
		for _, p.InPlace = range []*bool{nil, new(false), nil, new(false)} {
			p.unchanged()
		}
		p.plain("init", "-reconfigure", "-backend-config=path=dev.tfstate")
		p.want(0, "1 to add", "plan")
		p.forget()
		p.ok("init", "-backend-config=live/prod.tfbackend")
		p.want(0, "1 changed", "apply", "-auto-approve", "-var=text=two")
		p.wantStates("live/prod.tfstate")
		p.plain("init", "-reconfigure", "-backend-config=path=test.tfstate")
		p.stops(backend.ErrBypassedState, "plan")
		p.ok("init")
		p.unchanged("-var=text=two")
	})
}

// A job that applies gets the files of the job that has planned, with other times.
func TestRestoredRecordIsNoPlainInit(t *testing.T) {
	p := withTerraform(t)
	p.write("live/backend.tf", backendBlock(tfcli.Local, `path = "dev.tfstate"`))
	p.plain("init")
	p.ok("init", "-backend-config=path=live/prod.tfstate")
	p.ok("plan", "-out=saved")
	for _, dir := range []string{".bazel-tf", "live/.terraform"} {
		p.must(os.Rename(dir, "artifact"), os.CopyFS(dir, os.DirFS("artifact")), os.RemoveAll("artifact"))
	}
	p.ok("apply", "saved")
	p.wantStates("live/prod.tfstate")
	p.plain("init", "-reconfigure")
	p.stops(backend.ErrBypassedState, "plan")
}

// The plain tool reads TF_CLI_ARGS_init only in init, so the variable never takes back what the user has typed there.
func TestTypedSettingsBesideThoseOfTheShell(t *testing.T) {
	for _, shell := range []string{"-reconfigure", "-backend-config=workspace_dir=all.d", "-reconfigure -backend-config=path=prod.tfstate"} {
		t.Run(shell, func(t *testing.T) {
			p := withTerraform(t)
			p.write("live/backend.tf", backendBlock(tfcli.Local, `path = "prod.tfstate"`))
			p.Setenv("TF_CLI_ARGS_init", shell)
			p.ok("init", "-backend-config=path=live/branch.tfstate")
			p.want(1, "typo", "init", "-backend-config=typo=1")
			p.ok("apply", "-auto-approve")
			p.wantStates("live/branch.tfstate")
			p.unchanged()
			p.Setenv("TF_CLI_ARGS_init", shell+" -reconfigure -backend-config=workspace_dir=unrelated.d")
			p.want(0, "live/branch.tfstate", "plan")
			p.Setenv("TF_CLI_ARGS_init", "-reconfigure -backend-config=path=live/other.tfstate")
			p.want(0, "live/other.tfstate", "plan")
		})
	}
}

func TestCredentialOfTheShellReplacesTypedOne(t *testing.T) {
	p := withTerraform(t)
	var sent atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, password, _ := r.BasicAuth()
		sent.Store(r.URL.Path + " " + password)
		http.NotFound(w, r)
	}))
	defer server.Close()
	p.write("live/backend.tf", backendBlock("http", `username = "ci"`))
	p.ok("init", "-backend-config=address="+server.URL+"/dev", "-backend-config=password=old")
	p.Setenv("TF_CLI_ARGS_init", "-reconfigure -backend-config=password=new")
	p.ok("plan")
	if got := sent.Load(); got != "/dev new" {
		t.Errorf("the last request had %q", got)
	}
}

func TestValidateNeedsNoChoiceOfState(t *testing.T) {
	p := withPartialBackend(t)
	p.useProviders("null")
	p.write("live/null.tf", "resource null_resource it {}\n")
	p.Setenv("TF_CLI_ARGS_init", "-reconfigure")
	p.plain("init", "-backend-config=path=dev.tfstate")
	p.plain("apply", "-auto-approve")
	p.ok("validate")
	p.stops(backend.ErrBypassedState, "plan")
}

func TestPlainSettingsBesideThoseOfTheShell(t *testing.T) {
	for _, shell := range []string{"-reconfigure", "-backend-config=workspace_dir=all.d"} {
		t.Run(shell, func(t *testing.T) {
			p := withTerraform(t)
			p.write("live/backend.tf", backendBlock(tfcli.Local, `path = "prod.tfstate"`))
			p.Setenv("TF_CLI_ARGS_init", shell)
			p.plainApply()
			p.unchanged()
			p.plain("init", "-reconfigure", "-backend-config=path=dev.tfstate")
			p.plain("destroy", "-auto-approve")
			p.ok("validate")
			p.stops(backend.ErrBypassedState, "destroy", "-auto-approve")
			p.forget()
			p.ok("validate")
			p.stops(backend.ErrBypassedState, "destroy", "-auto-approve")
			p.ok("init", "-reconfigure", "-backend-config=path=live/dev.tfstate")
			p.ok("destroy", "-auto-approve")
			p.wantStates("live/prod.tfstate")
		})
	}
}

// The plain tool keeps a choice in each data directory, and a target only the last one.
func TestEnvironmentsInDataDirectories(t *testing.T) {
	initWith := func(env string) []string {
		return []string{"init", "-reconfigure", "-backend-config=path=" + env + ".tfstate"}
	}
	for name, c := range map[string]struct{ dev, prod []string }{
		"settings":        {initWith("dev"), initWith("prod")},
		"prod as written": {initWith("dev"), []string{"init", "-reconfigure"}},
		"workspaces":      {[]string{"workspace", "select", "-or-create", "dev"}, []string{"workspace", "new", "prod"}},
	} {
		t.Run(name, func(t *testing.T) {
			p := withTerraform(t)
			p.write("live/backend.tf", backendBlock(tfcli.Local, `path = "written.tfstate"`))
			p.Setenv("TF_DATA_DIR", ".dev")
			p.ok(c.dev...)
			p.Setenv("TF_DATA_DIR", ".prod")
			p.ok(c.prod...)
			p.ok("apply", "-auto-approve")
			p.Setenv("TF_DATA_DIR", ".dev")
			p.ok("init")
			p.stops(backend.ErrBypassedState, "destroy", "-auto-approve")
			p.ok(c.dev...)
			p.want(0, "0 destroyed", "destroy", "-auto-approve")
		})
	}
	t.Run("plain init", func(t *testing.T) {
		p := withTerraform(t)
		p.write("live/backend.tf", backendBlock(tfcli.Local, ""))
		for _, env := range []string{"dev", "prod"} {
			p.Setenv("TF_DATA_DIR", "."+env)
			p.plain(initWith(env)...)
			p.want(0, "1 added", "apply", "-auto-approve")
		}
		p.Setenv("TF_DATA_DIR", ".new")
		p.ok("validate")
		p.stops(backend.ErrBypassedState, "init", "-force-copy", "-backend-config=path=live/dev.tfstate")
		p.stops(backend.ErrBypassedState, "destroy", "-auto-approve")
	})
}

// Dependents get the outputs of the state that the root applies to, and a destroy of its upstream roots sees its resources.
func TestTypedSettingsOfUpstreamRoot(t *testing.T) {
	p := withTerraform(t)
	p.write("live/backend.tf", backendBlock(tfcli.Local, `path = "prod.tfstate"`))
	p.Setenv("TF_CLI_ARGS_init", "-backend-config=workspace_dir=all.d")
	p.ok("init", "-backend-config=path=live/branch.tfstate")
	p.ok("apply", "-auto-approve")
	for shell, want := range map[string]string{"workspace_dir=all.d": "live/branch.tfstate", "path=live/other.tfstate": "live/other.tfstate"} {
		p.Setenv("TF_CLI_ARGS_init", "-backend-config="+shell)
		if got := p.step(step.Request{Action: step.Outputs}).Reading; got.State.Location != want {
			t.Errorf("%s: read %s, want %s", shell, got.State, want)
		}
	}
}

// The target's record is that of its last run, and the plain tool would migrate another environment.
func TestMigrationAfterPlainInitHasMoved(t *testing.T) {
	p := withTerraform(t)
	p.write("live/backend.tf", backendBlock(tfcli.Local, ""))
	p.plain("init", "-backend-config=path=dev.tfstate")
	p.ok("apply", "-auto-approve", "-var=text=dev")
	p.plain("init", "-reconfigure", "-backend-config=path=prod.tfstate")
	p.plain("apply", "-auto-approve", "-var=text=prod")
	migrate := []string{"init", "-force-copy", "-backend-config=path=live/new.tfstate"}
	p.stops(backend.ErrBypassedState, migrate...)
	p.ok("init")
	p.ok(migrate...)
	p.unchanged("-var=text=prod")
}

// Scripts set TF_DATA_DIR to run environments in parallel, and the runs of a target share one data directory.
func TestParallelDataDirectories(t *testing.T) {
	p := withTerraform(t)
	p.write("live/backend.tf", backendBlock(tfcli.Local, ""))
	p.plain("init", "-backend-config=path=prod.tfstate")
	p.plain("apply", "-auto-approve")
	p.Setenv("TF_DATA_DIR", ".dev")
	p.plain("init", "-backend-config=path=dev.tfstate")
	p.plain("apply", "-auto-approve")
	slow := p.top + "/slow"
	testtools.WriteScript(p, slow, "#!/bin/sh\n[ $1 = destroy ] && touch \"$0.started\" && sleep 2\nexec '"+p.program+"' \"$@\"\n")
	p.program = slow
	done := make(chan error, 1)
	go func() {
		_, _, err := p.run("destroy", "-auto-approve")
		done <- err
	}()
	for len(done) == 0 && !fsutil.Exists(slow+".started") {
		time.Sleep(10 * time.Millisecond)
	}
	p.Setenv("TF_DATA_DIR", "")
	p.ok("output")
	p.must(<-done)
	p.wantStates("live/prod.tfstate")
}

// //tf:roots compares this address with those of other roots and of saved plans.
func TestLocateWithOverriddenBlock(t *testing.T) {
	p := withTerraform(t)
	p.write("live/backend.tf", backendBlock(tfcli.Local, `path = "placeholder"`))
	p.ok("init", "-backend-config=path=live/dev.tfstate")
	planned := p.step(step.Request{Action: step.Plan}).Record.State
	if located := p.step(step.Request{Action: step.Locate}).Record.State; located != planned {
		t.Errorf("located %s, and planned %s", located, planned)
	}
}

func TestPlainInitWithAnotherWorkspaceDir(t *testing.T) {
	p := withTerraform(t)
	p.write("live/backend.tf", backendBlock(tfcli.Local, ""))
	for _, env := range []string{"prod", "dev"} {
		p.must(os.RemoveAll("live/.terraform"))
		p.plain("init", "-backend-config=workspace_dir="+env)
		p.plain("workspace", "new", "eu")
		p.want(0, "1 added", "apply", "-auto-approve")
	}
}

// The target's record is older than the migration.
func TestAutomaticInitCopiesNoState(t *testing.T) {
	p := withTerraform(t)
	p.write("live/backend.tf", backendBlock(tfcli.Local, `path = "old.tfstate"`))
	p.plainApply()
	p.unchanged()
	p.Setenv("TF_CLI_ARGS_init", "-force-copy")
	p.write("live/backend.tf", backendBlock(tfcli.Local, `path = "new.tfstate"`)+keyed("1"))
	p.plainApply()
	p.unchanged()
}

const encryption = `variable "phrase" {}
terraform {
  encryption {
    key_provider "pbkdf2" "k" {
      passphrase    = var.phrase
      iterations    = 200000
      hash_function = "sha256"
    }
    method "aes_gcm" "m" { keys = key_provider.pbkdf2.k }
    state { method = method.aes_gcm.m }
    plan { method = method.aes_gcm.m }
  }
}
`

func TestEncryptedState(t *testing.T) {
	p := withTofu(t)
	p.write("live/encryption.tf", encryption)
	p.Values = p.runfile("values.json", `{"phrase": "nothing that is secret", "text": "two"}`)
	p.ok("plan", "-out=opaque.tfplan", "-var=text=three")
	p.InPlace = new(false)
	p.want(1, "Inconsistent dependency lock file", "apply", "opaque.tfplan")
	p.InPlace = nil
	p.ok("apply", "opaque.tfplan")
	p.wantStates("live/terraform.tfstate")
	p.useLocal("new.tfstate")
	p.stops(backend.ErrBypassedState, "plan")
	p.ok("init", "-migrate-state", "-force-copy")
	p.want(0, "three", "output")
}

// A state that the backend did not take ends up in the package.
func TestUnsavedState(t *testing.T) {
	p := withTerraform(t)
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	p.Backend = encode(tfcli.Settings{"http": tfcli.Settings{"address": server.URL}})
	p.write("live/errored.tfstate", "")
	p.want(1, "live/errored.prod.tfstate", "apply", "-auto-approve")
	p.wantStates("live/errored.prod.tfstate")

	// In place, terraform writes the same file for every target and every failure.
	p.write("live/backend.tf", backendBlock("http", ""))
	for _, p.Label = range []string{"//live:prod", "//live:dev"} {
		p.want(1, "state push", "apply", "-auto-approve")
	}
	p.wantStates("live/errored.dev.tfstate", "live/errored.prod.tfstate", "live/errored.prod@2.tfstate")
	p.Label = "//live:prod"
	for _, want := range []string{"live/errored.prod.tfstate", "live/errored.prod@2.tfstate", ""} {
		if got := p.step(step.Request{Action: step.Plan}); got.Unsaved != want || got.Changes != (want == "") {
			t.Errorf("unsaved: %q, want %q; planned: %t", got.Unsaved, want, got.Changes)
		}
		p.must(os.RemoveAll(want))
	}
}

// The backend's state is still that of the plan, which would create everything a second time.
func TestSavedPlanAfterUnsavedState(t *testing.T) {
	p := withTerraform(t)
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	p.write("live/backend.tf", backendBlock("http", `address = "`+server.URL+`"`))
	p.ok("plan")
	p.want(1, "state push", "apply")
	if _, out, err := p.run("apply"); err == nil {
		t.Errorf("the plan is applied again:\n%s", out)
	}
	p.wantStates("live/errored.prod.tfstate")
}

// A script must not go on in the workspace of the variable.
func TestSelectionThatIsOverridden(t *testing.T) {
	p := withTerraform(t)
	p.Setenv("TF_WORKSPACE", "prod")
	p.want(1, "overridden", "workspace", "select", "default")
}

func TestWorkspaces(t *testing.T) {
	withBoth(t, func(p *project) {
		p.plain("workspace", "new", "staging")
		p.plainApply()
		p.want(0, "* staging", "workspace", "list")
		p.unchanged()
		p.write(".bazel-tf/live+prod/accepted/default", "") // an earlier release has run there
		p.stops(backend.ErrWorkspaceConflict, "plan")
		p.ok("workspace", "new", "gone")
		p.stops(backend.ErrWorkspaceConflict, "plan")

		// If the selected workspace is deleted, no command acts on another one.
		p.must(os.RemoveAll("live/.terraform"))
		p.want(0, "1 to add", "plan")
		p.must(os.RemoveAll("live/terraform.tfstate.d/gone"))
		p.ok("workspace", "list")
		p.stops(backend.ErrWorkspaceGone, "plan")
		p.stops(backend.ErrWorkspaceGone, "init")
		p.Setenv("TF_WORKSPACE", "staging")
		p.unchanged()
		p.Setenv("TF_WORKSPACE", "")
		p.write(".bazel-tf/live+prod/data/environment", "") // as a killed run leaves it
		p.stops(backend.ErrWorkspaceGone, "destroy", "-auto-approve")
		p.ok("workspace", "select", "staging")
		p.unchanged()
	})
}

func TestStopNamesWhatPlainInitHasChanged(t *testing.T) {
	for setting, want := range map[string]string{"workspace_dir=envs.d": "workspace_dir", "path=prod.tfstate": "live/prod.tfstate"} {
		t.Run(setting, func(t *testing.T) {
			p := withPartialBackend(t)
			p.ok("init", "-reconfigure")
			p.plain("init", "-reconfigure", "-backend-config="+setting)
			_, _, err := p.run("plan")
			if !errors.Is(err, backend.ErrBypassedState) || !strings.Contains(err.Error(), want) {
				t.Fatalf("got %v, want a stop that names %s", err, want)
			}
			if strings.Count(err.Error(), "live/terraform.tfstate") > 1 {
				t.Errorf("the stop has one address twice: %v", err)
			}
		})
	}
}
