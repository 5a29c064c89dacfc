package root

import (
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
)

// as makes the project the root of an environment, which has a workspace of that name.
func (p *project) as(env string) *project {
	p.Label = "//live:" + env
	p.Workspace = env
	return p
}

// dev moves first and is applied. prod follows later.
func TestWorkspacesMigrateOneByOne(t *testing.T) {
	withBoth(t, func(p *project) {
		for _, env := range []string{"dev", "prod"} {
			p.as(env).ok("workspace", "new", env)
			p.ok("apply", "-auto-approve")
		}
		p.write("live/backend.tf", backendBlock("local", `workspace_dir = "new"`))
		p.as("dev").stops(backend.ErrMigration, "init", "-migrate-state") // not confirmed
		p.want(0, "not copied: prod.", "init", "-migrate-state", "-force-copy")
		p.wantStates("live/new/dev/terraform.tfstate",
			"live/terraform.tfstate.d/dev/terraform.tfstate", "live/terraform.tfstate.d/prod/terraform.tfstate")
		p.want(0, "1 changed", "apply", "-auto-approve", "-var=text=newer")
		newer := fsutil.Load("live/new/dev/terraform.tfstate")

		p.Setenv("TF_CLI_ARGS_init", "-force-copy")
		p.as("prod").ok("init")
		p.unchanged()
		p.as("dev").want(0, "nothing to copy", "init")
		p.stops(backend.ErrMigration, "init", "-from=local:live/terraform.tfstate.d/dev/terraform.tfstate")
		if fsutil.Load("live/new/dev/terraform.tfstate") != newer {
			p.Error("dev's newer state is overwritten")
		}
	})
}

// A refused migration leaves the root bound to its old state.
func TestRefusedMigration(t *testing.T) {
	p := withTerraform(t)
	p.write("live/BUILD.bazel", `[tf_root_module(name = name) for name in ["copy", "prod"]]`)
	p.write("live/backend.tf", backendBlock("local", ""))
	p.BackendConfig = tfcli.Settings{"path": "old.tfstate"}
	p.ok("apply", "-auto-approve")
	p.plainApply()
	p.must(os.Rename("live/terraform.tfstate", "live/taken.tfstate"))

	p.Label = "//live:copy"
	p.unchanged()
	p.BackendConfig = tfcli.Settings{"path": "copy.tfstate"}
	if message := p.stops(backend.ErrOtherOwner, "plan"); strings.Contains(message, "-migrate-state") {
		t.Error(message)
	}
	p.stops(backend.ErrOtherOwner, "init", "-migrate-state", "-force-copy")
	p.ok("init", "-reconfigure")

	p.Label = "//live:prod"
	p.BackendConfig = tfcli.Settings{"path": "taken.tfstate"}
	for _, flag := range []string{"-force-copy", "-reconfigure", "-from=local:missing"} {
		p.stops(backend.ErrMigration, "init", "-migrate-state", "-force-copy", flag)
	}
	p.stops(session.ErrInit, "plan")
	p.wantStates("live/old.tfstate", "live/taken.tfstate")
}

// The original of a copied root has never run in this checkout.
func TestOwnerInBuildFile(t *testing.T) {
	p := withTerraform(t)
	p.write("live/backend.tf", backendBlock("local", ""))
	p.write("original/main.tf", backendBlock("local", "")+counter)
	p.write("original/BUILD", `tf_root_module(name = "tf", module = ":m", backend_config = {"path": "../shared.tfstate"})`)
	p.BackendConfig = tfcli.Settings{"path": "../shared.tfstate"}
	p.ok("apply", "-auto-approve")
	p.BackendConfig = tfcli.Settings{"path": "own.tfstate"}
	if message := p.stops(backend.ErrOtherOwner, "plan"); !strings.Contains(message, "//original:tf") {
		t.Error(message)
	}
	p.stops(backend.ErrOtherOwner, "init", "-force-copy", "-from=local:shared.tfstate")
	p.must(os.RemoveAll("original"))
	p.ok("init", "-force-copy")
	p.unchanged()
}

// The usual advice for a bypassed state is to copy it. Two roots would then have the same resources.
func TestBypassedStateOfAnotherRoot(t *testing.T) {
	p := withTerraform(t)
	p.plainApply()
	p.write("original/main.tf", backendBlock("local", `path = "../live/terraform.tfstate"`)+counter)
	p.write("original/BUILD", `tf_root_module(name = "tf", module = ":m")`)
	p.useLocal("own.tfstate")
	p.stops(backend.ErrOtherOwner, "plan")
}

// Without .bazel-tf, the command line names the old state.
func TestMigrationInFreshCheckout(t *testing.T) {
	for name, declared := range map[string]tfcli.Settings{"declared": {"path": "new.tfstate"}, "undeclared": nil} {
		t.Run(name, func(t *testing.T) {
			p := withTerraform(t)
			p.plain("apply", "-auto-approve", "-state=../old/any name")
			p.write("live/backend.tf", backendBlock("local", `path = "new.tfstate"`))
			if p.BackendConfig = declared; declared != nil {
				p.want(0, "nothing to copy", "init", "-migrate-state")
				p.forget()
			}
			p.stdin = "yes\n"
			p.ok("init", "-migrate-state", "-from=local:old/any name")
			p.unchanged()
			p.wantStates("live/new.tfstate")
		})
	}
}

func TestMigrationToEditedWorkspace(t *testing.T) {
	p := withTerraform(t)
	p.as("stage").ok("workspace", "new", "stage")
	p.ok("apply", "-auto-approve")
	p.Workspace = "staging"
	p.stops(backend.ErrWorkspaceConflict, "plan")
	p.ok("init", "-migrate-state", "-force-copy")
	p.unchanged()
}

func TestMigrationOfLockedState(t *testing.T) {
	p := withTerraform(t)
	p.plain("apply", "-auto-approve", "-state=../old")
	state := fsutil.Load("old")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			http.Error(w, `{"ID": "another run"}`, http.StatusLocked)
			return
		}
		_, _ = w.Write([]byte(state))
	}))
	defer server.Close()
	migrate := []string{"init", "-force-copy", "-from=http:" + server.URL + "/state", "-from-config=lock_address=" + server.URL}
	if message := p.stops(backend.ErrMigration, migrate...); !strings.Contains(message, "another run") {
		t.Error(message)
	}
	p.wantStates()
	p.ok(append(migrate, "-lock=false")...)
	p.unchanged()
}

func TestMigrationOfEncryptedState(t *testing.T) {
	p := withTofu(t)
	p.write("live/encryption.tf", encryption+backendBlock("local", "")+`module "m" { source = "./m" }`)
	p.write("live/m/main.tf", "")
	p.Directories = append(p.Directories, "_main/live/m")
	p.Values = p.runfile("values.json", `{"phrase": "nothing that is secret"}`)
	p.BackendConfig = tfcli.Settings{"path": "old.tfstate"}
	p.ok("apply", "-auto-approve")
	p.BackendConfig = tfcli.Settings{"path": "new.tfstate"}
	p.ok("init", "-migrate-state", "-force-copy")
	p.unchanged()
	if tfcli.ReadState("live/new.tfstate").Encrypted == "" {
		t.Error("the copy is not encrypted")
	}
}

// runIn makes the project the root in another directory.
func (p *project) runIn(dir string) {
	p.Label = "//" + dir + ":prod"
	p.Module = "_main/" + dir
	p.Directories = []string{p.Module}
}

// The plain tool's selection moves with the directory.
func TestMovedDirectoryKeepsWorkspace(t *testing.T) {
	p := withTerraform(t)
	p.write("live/BUILD.bazel", `tf_root_module(name = "prod")`)
	p.ok("apply", "-auto-approve")
	p.ok("workspace", "new", "dev")
	p.ok("apply", "-auto-approve", "-var=text=dev")
	p.must(os.Rename("live", "web"))
	p.write("unrelated/main.tf", counter)
	p.runIn("unrelated")
	p.want(0, "(workspace default)", "plan")
	p.runIn("web")
	p.unchanged("-var=text=dev")
	p.ok("workspace", "select", "default")
	p.unchanged()
}

func TestMovedDirectoryWithPartialBackend(t *testing.T) {
	p := withTerraform(t)
	p.write("live/backend.tf", backendBlock("local", ""))
	p.ok("init", "-backend-config=path=prod.tfstate")
	p.ok("apply", "-auto-approve")
	p.must(os.Rename("live", "web"))
	p.runIn("web")
	p.unchanged()
}

// Another run applies while the state is being copied.
func TestMigrationOfChangingState(t *testing.T) {
	p := withTerraform(t)
	p.plain("apply", "-auto-approve", "-state=../old")
	p.plain("apply", "-auto-approve", "-state=../old", "-state-out=../newer", "-var=text=newer")
	var hasApplied atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if fsutil.Exists("live/terraform.tfstate") {
			hasApplied.Store(true)
		}
		http.ServeFile(w, r, map[bool]string{false: "old", true: "newer"}[hasApplied.Load()])
	}))
	defer server.Close()
	migrate := []string{"init", "-force-copy", "-from=http:" + server.URL + "/state"}
	p.stops(backend.ErrMigration, migrate...)
	p.wantStates("live/terraform.tfstate")
	p.stops(backend.ErrMigration, migrate...)
	p.ok("init", "-reconfigure")
	p.ok("state", "push", "-force", "newer")
	p.unchanged("-var=text=newer")
}

// At its first init, terraform would offer to migrate the workspaces onto themselves.
func TestRenamedTargetWithLocalBackend(t *testing.T) {
	p := withTerraform(t)
	p.write("live/backend.tf", backendBlock("local", ""))
	p.ok("workspace", "new", "dev")
	p.ok("apply", "-auto-approve")
	p.Label = "//live:renamed"
	p.unchanged()
}
