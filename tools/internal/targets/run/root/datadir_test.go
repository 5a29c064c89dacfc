package root

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
)

// envsDir is a setting of a partial backend, with which the workspace blue has blueState.
const (
	envsDir   = "-backend-config=workspace_dir=envs.d"
	blueState = "live/envs.d/blue/terraform.tfstate"
)

func withPartialBackend(t *testing.T) *project {
	p := withTerraform(t)
	p.write("live/backend.tf", backendBlock(tfcli.Local, ""))
	p.must(os.Mkdir("live/envs.d", 0o755)) // a relative path that exists beside the module is not the caller's
	return p
}

func TestDeclaredRootIgnoresDataDir(t *testing.T) {
	p := withPartialBackend(t)
	p.Workspace = "blue"
	p.Setenv("TF_DATA_DIR", ".dev")
	p.ok("workspace", "new", "blue")
	p.ok("apply", "-auto-approve")
	p.Setenv("TF_DATA_DIR", ".prod")
	p.ok("init", "-force-copy")
	p.Setenv("TF_DATA_DIR", "")
	p.unchanged()
}

// A choice lasts, whatever fails in between.
func TestConstantDataDir(t *testing.T) {
	for name, dir := range map[string]string{"unset": "", "relative": ".data", "absolute": t.TempDir()} {
		t.Run(name, func(t *testing.T) {
			p := withPartialBackend(t)
			p.Setenv("TF_DATA_DIR", dir)
			p.ok("init", envsDir)
			p.ok("workspace", "new", "blue")
			p.want(1, "typo", "init", "-reconfigure", "-backend-config=typo=1")
			p.ok("apply", "-auto-approve")
			p.wantStates(blueState)
			p.ok("init", "-force-copy", "-backend-config=workspace_dir=moved.d")
			p.unchanged()
		})
	}
}

// The jobs of a persistent runner share .bazel-tf.
func TestDataDirOfEachJob(t *testing.T) {
	for name, job := range map[string]struct{ shell, plainInit, init string }{
		"as written":            {init: "init"},
		"typed settings":        {init: "init " + envsDir},
		"typed migration":       {init: "init -migrate-state " + envsDir},
		"settings in the shell": {shell: "-reconfigure " + envsDir},
		"plain init":            {plainInit: "init " + envsDir},
		"both inits":            {shell: "-force-copy", plainInit: "init " + envsDir, init: "init"},
	} {
		t.Run(name, func(t *testing.T) {
			p := withPartialBackend(t)
			p.Setenv("TF_CLI_ARGS_init", job.shell)
			for i, want := range []string{"1 added", "0 added", "0 added"} {
				p.Setenv("TF_DATA_DIR", fmt.Sprint(p.top, "/job", i))
				if job.plainInit != "" {
					p.plain(strings.Fields(job.plainInit)...)
				}
				if job.init != "" {
					p.ok(strings.Fields(job.init)...)
				}
				p.ok("workspace", "select", "-or-create", "blue")
				p.want(0, want, "apply", "-auto-approve")
			}
		})
	}
}

// These files of .bazel-tf/live+prod are from fbb1381c, after an apply in the workspace blue. Its backend has an empty local block.
const (
	noteOfFbb1381c = `{"Dir":"live","Attribute":"055539df4a0b804c58caf46c0cd2941af10d64c1395ddd8e50b5f55d945841e6","Moved":false,` +
		`"Plain":"457ef9216c294b9f93fc60a587f480c42982e5978899a129ab23194928819720","Follows":%t,"Bypassed":null}`
	recordOfFbb1381c = `{"version": 3, "terraform_version": "1.15.5",
"backend": {"type": "local", "config": {"path": null, "workspace_dir": "envs.d"}, "hash": 666019178}}`
	initOfFbb1381c = `{"Inputs":"abc2a7d8ecc6bd78f4b8df08e67369d193a20c3ee5c32326fae1164518c1c4cf","StateOnly":null,"InPlace":null}`
)

// It has no chosen/, and its note does not say which settings were typed.
func TestFrozenStoreWithoutChoices(t *testing.T) {
	for name, c := range map[string]struct {
		dataDir, shell string
		followsPlain   bool
	}{
		"typed settings":        {},
		"constant TF_DATA_DIR":  {dataDir: ".data"},
		"settings in the shell": {shell: "-reconfigure " + envsDir},
		"plain init":            {dataDir: ".data", followsPlain: true},
	} {
		t.Run(name, func(t *testing.T) {
			const store = ".bazel-tf/live+prod/"
			p := withPartialBackend(t)
			p.Setenv("TF_DATA_DIR", c.dataDir)
			p.Setenv("TF_CLI_ARGS_init", c.shell)
			p.write(blueState, fmt.Sprintf(stateWithResource, "blue"))
			p.write(store+"backend.json", fmt.Sprintf(noteOfFbb1381c, c.followsPlain))
			p.write(store+"initialized", initOfFbb1381c)
			p.write(store+"data/terraform.tfstate", recordOfFbb1381c)
			p.write(store+"data/environment", "blue")
			if c.followsPlain {
				p.write("live/.data/terraform.tfstate", recordOfFbb1381c)
				p.write("live/.data/environment", "blue")
			} else {
				p.write(store+"workspace", "blue")
			}
			p.want(0, "blue", "output", "it")
			p.want(0, "1 destroyed", "destroy", "-auto-approve")
		})
	}
}

// These files are from f867457c. With TF_DATA_DIR=.data, plain init has chosen other.tfstate, and then the target has chosen blueState.
var filesOfF867457c = map[string]string{
	".bazel-tf/live+prod/backend.json": `{"Dir":"live","Attribute":"055539df4a0b804c58caf46c0cd2941af10d64c1395ddd8e50b5f55d945841e6",` +
		`"Moved":false,"Plain":"a9a83b2ddeb2661fb4bf257369542d54c197db67a74e67f8080f507c960a80fc","Follows":false,"Bypassed":null,` +
		`"Typed":{"workspace_dir":"1d8fc6ceb1f94c6326d6d5483d258fcb2e179e9869325b245d105c2219bf69fd"}}`,
	".bazel-tf/live+prod/chosen/backend": `{"Last":"a368855edf322468deb03c39c4a8202dd510d8b0b17e84343e559d0a06da49fe",` +
		`"ByDataDir":{".data":"a368855edf322468deb03c39c4a8202dd510d8b0b17e84343e559d0a06da49fe"}}`,
	".bazel-tf/live+prod/chosen/workspace":       `{"Last":"blue","ByDataDir":{".data":"blue"}}`,
	".bazel-tf/live+prod/data/environment":       "blue",
	".bazel-tf/live+prod/data/terraform.tfstate": recordOfFbb1381c,
	".bazel-tf/live+prod/workspace":              "blue",
	"live/.data/terraform.tfstate": `{"version": 3, "terraform_version": "1.15.5",
"backend": {"type": "local", "config": {"path": "other.tfstate", "workspace_dir": null}, "hash": 666019178}}`,
}

// Its note does not say when the plain tool's record was written, which must not pass for a new init.
func TestFrozenChosenStates(t *testing.T) {
	p := withPartialBackend(t)
	p.Setenv("TF_DATA_DIR", ".data")
	p.write(blueState, fmt.Sprintf(stateWithResource, "blue"))
	for name, text := range filesOfF867457c {
		p.write(name, text)
	}
	p.want(0, "blue", "output", "it")
	p.want(0, "1 destroyed", "destroy", "-auto-approve")
}

// applyProvisioner applies //live:prod, and returns a function that runs a test in the environment of its provisioner.
func (p *project) applyProvisioner() func(test func(*project)) {
	p.write("live/main.tf", "resource terraform_data it {\nprovisioner \"local-exec\" { command = \"env > ../environ\" }\n}\n")
	p.ok("apply", "-auto-approve")
	return func(test func(*project)) {
		p.Run("provisioner", func(t *testing.T) {
			for variable := range strings.Lines(fsutil.Load("environ")) {
				if name, value, _ := strings.Cut(strings.TrimSpace(variable), "="); strings.HasPrefix(name, "TF") {
					t.Setenv(name, value)
				}
			}
			parent := p.T
			defer func() { p.T = parent }()
			p.T = t
			test(p)
		})
	}
}

// A provisioner of //live:prod runs //live:child, which has its choices from the user's shell.
func TestProvisionerRunsAnotherRoot(t *testing.T) {
	p := withPartialBackend(t)
	p.Setenv("TF_DATA_DIR", ".dev")
	asProvisioner := p.applyProvisioner()

	p.Label = "//live:child"
	p.ok("workspace", "new", "blue")
	asProvisioner(func(p *project) {
		p.ok("plan")
		p.Setenv("TF_DATA_DIR", "") // as the manual advises
		p.ok("workspace", "new", "green")
	})
	p.want(0, "green", "workspace", "show")
	p.ok("plan")

	p.Setenv("TF_DATA_DIR", ".prod")
	p.ok("workspace", "new", "prod")
	asProvisioner(func(p *project) { p.stops(backend.ErrBypassedState, "plan") })

	p.Setenv("TF_DATA_DIR", ".dev")
	p.ok("workspace", "select", "green")
	asProvisioner(func(p *project) {
		p.Setenv("TF_DATA_DIR", ".prod")
		p.stops(backend.ErrBypassedState, "destroy", "-auto-approve")
	})
}

// An absolute TF_DATA_DIR has the plain tool's choices for the provisioner's own root.
func TestProvisionerFollowsPlainTool(t *testing.T) {
	for dataDir, want := range map[string]string{".data": "blue", t.TempDir(): "default"} {
		t.Run(want, func(t *testing.T) {
			p := withTerraform(t)
			p.Setenv("TF_DATA_DIR", dataDir)
			asProvisioner := p.applyProvisioner()
			p.addLocalRoot("child", "")
			p.plain("init")
			p.plain("workspace", "new", "blue")
			asProvisioner(func(p *project) {
				p.want(0, want, "workspace", "show")
				p.Setenv("TF_DATA_DIR", "") // the plain tool then reads .terraform
				p.want(0, "default", "workspace", "show")
			})
		})
	}
}

// A provisioner's run waits for one with another TF_DATA_DIR, but not for its parent, which waits for it.
func TestProvisionerTakesItsTurn(t *testing.T) {
	p := withTerraform(t)
	asProvisioner := p.applyProvisioner()
	for _, dir := range []string{"live", "child"} {
		p.addLocalRoot(dir, "")
		p.ok("workspace", "show")
		other, err := workdir.Acquire(t.Context(), target.NewStore(p.checkout, p.Label).Shared(digest.Of(dir)), func() {})
		p.must(err, other.Share())
		const patience = 3 * time.Second
		release := time.AfterFunc(map[string]time.Duration{"live": 20 * patience, "child": patience}[dir], func() { other.Release() })
		asProvisioner(func(p *project) {
			p.Setenv("TF_DATA_DIR", ".dev")
			p.ok("workspace", "show")
		})
		if hasWaited := !release.Stop(); hasWaited != (dir == "child") {
			t.Errorf("%s: has waited: %t", dir, hasWaited)
		}
		p.must(other.Release())
	}
}

func TestMovedRootKeepsItsChoices(t *testing.T) {
	p := withTerraform(t)
	p.addLocalRoot("app", "")
	for _, name := range []string{"dev", "prod"} {
		p.Setenv("TF_DATA_DIR", "."+name)
		p.deployAt(name)
	}
	p.moveTo("moved")
	p.Setenv("TF_DATA_DIR", ".dev")
	p.stops(backend.ErrBypassedState, "destroy", "-auto-approve")
	p.Setenv("TF_DATA_DIR", ".prod")
	p.unchanged("-var=text=prod")
}

func TestAbsoluteDataDirOfMovedRoot(t *testing.T) {
	for name, dir := range map[string]string{"outside the checkout": "../data", "inside": "data"} {
		t.Run(name, func(t *testing.T) {
			p := withTerraform(t)
			p.Setenv("TF_DATA_DIR", filepath.Join(p.checkout, dir))
			p.addLocalRoot("app", "")
			p.deployAt("prod")
			p.must(os.Mkdir("stacks", 0o755))
			p.moveTo("stacks/app")
			p.unchanged("-var=text=prod")
		})
	}
}

func TestProvisionerThatUnsetsDataDirFindsOrdinaryChoice(t *testing.T) {
	p := withPartialBackend(t)
	p.Setenv("TF_DATA_DIR", t.TempDir())
	asProvisioner := p.applyProvisioner()
	p.Setenv("TF_DATA_DIR", "")
	p.Label = "//live:child"
	p.ok("workspace", "new", "blue")
	asProvisioner(func(p *project) {
		p.Setenv("TF_DATA_DIR", "")
		p.want(0, "blue", "plan")
	})
}
