package backend

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func parse(t *testing.T, command string) tfcli.CommandLine {
	t.Helper()
	line, err := tfcli.Parse(strings.Fields(command), process.Env{}.Get)
	must(t, err)
	return line
}

// newRoot returns //live:prod in a checkout where nothing has run.
func newRoot(t *testing.T) *target.Root {
	root := &target.Root{Checkout: t.TempDir()}
	root.Label = "//live:prod"
	root.Tool = provider.Terraform
	root.Source = filepath.Join(root.Checkout, "live")
	root.Store = target.NewStore(root.Checkout, root.Label)
	return root
}

func TestCommandsThatBypassADeclaredState(t *testing.T) {
	f := situation{block: "bucket=b", declared: "key=prod"}.factors(t)
	root := newRoot(t)
	for command, want := range map[string]error{
		"apply":                         nil,
		"apply -state=other":            ErrContradiction,
		"apply -state-out=other":        ErrContradiction,
		"state mv -state-out=other a b": nil,
	} {
		if err := f.CheckDeclaration(root, parse(t, command)); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", command, err, want)
		}
	}
	f.Block = nil
	if f.CheckDeclaration(root, tfcli.Command("apply")) == nil {
		t.Error("backend_config is accepted without a backend block")
	}
}

// Either flag would leave the next apply with the state of dev.
func TestAutomaticInitOfDeclaredRoot(t *testing.T) {
	for name, c := range map[string]struct {
		backend, shell string
		want           error
	}{
		"its own key": {"true", "key=prod", nil},
		"another key": {"true", "key=dev", ErrContradiction},
		"no backend":  {"false", "key=prod", ErrContradiction},
	} {
		f := situation{block: "bucket=b", declared: "key=prod", record: "key=dev", shell: c.shell}.factors(t)
		f.line = f.line.With(tfcli.Option("backend", c.backend))
		if _, err := decide(f); !errors.Is(explain(newRoot(t), err), c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestInitThatPassesOverPlainInit(t *testing.T) {
	for _, command := range []string{"init -reconfigure", "init -force-copy"} {
		for plain, want := range map[string]error{"key=prod": nil, "key=dev": errPassesOverPlain} {
			f := situation{block: "bucket=b key=prod", record: "key=prod", plain: plain}.factors(t)
			f.line = parse(t, command)
			if _, err := decide(f); !errors.Is(err, want) {
				t.Errorf("%s after a plain init with %s: got %v, want %v", command, plain, err, want)
			}
		}
	}
}

// An init that finds no record of its backend moves the directory's terraform.tfstate there, and empties the file.
func TestInitLeavesALocalStateAlone(t *testing.T) {
	declareCloud := func(f *factors) {
		f.Block = &config.Backend{Type: tfcli.Cloud}
		f.Declared = &Declaration{}
	}
	for name, c := range map[string]struct {
		arrange func(*factors)
		want    string // the type of the backend that init finds recorded
	}{
		"as the plain tool":     {func(*factors) {}, ""},
		"backend attribute":     {func(f *factors) { f.Replacement = new(f.Configured()) }, "s3"},
		"declared state":        {func(f *factors) { f.Declared = &Declaration{Settings: settings("key=dev")} }, "s3"},
		"the launcher migrates": {func(f *factors) { f.keepsLocalState = true }, "s3"},
		"block for that file":   {func(f *factors) { f.Block = &config.Backend{Type: tfcli.Local} }, tfcli.Local},
		"cloud block":           {declareCloud, tfcli.Cloud},
		"cloud block after a local one": {func(f *factors) {
			declareCloud(f)
			f.record.Found = true
			f.line = parse(t, "init -reconfigure")
		}, tfcli.Cloud},
	} {
		f := situation{block: "bucket=b key=prod"}.factors(t)
		f.hasDefaultState = true
		c.arrange(&f)
		d, err := decide(f)
		got := ""
		if d.record.Found && d.rewrite {
			got = d.record.Type
		}
		if got != c.want || err != nil {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
}

// Without the path, the override file would name terraform.tfstate, which may be another environment's.
func TestStagedLocalBackendNeedsAKnownPath(t *testing.T) {
	for _, path := range []cty.Value{cty.StringVal("prod.tfstate"), cty.DynamicVal} {
		s := Setup{Staged: true, Block: &config.Backend{Type: tfcli.Local, Settings: map[string]cty.Value{"path": path}}}
		if files, err := s.Override(newRoot(t)); (err == nil) != path.IsKnown() {
			t.Errorf("path = %#v: got %q, %v", path, files, err)
		}
	}
}

func TestPlanOfAnotherState(t *testing.T) {
	const own, unknown = "bucket=b key=prod", "key=prod"
	for name, c := range map[string]struct {
		record, planned, workspace string
		want                       bool
	}{
		"the same state":               {own, own, "default", false},
		"another workspace":            {own, own, "dev", true},
		"another bucket":               {own, "bucket=c key=prod", "default", true},
		"unknown address, same key":    {unknown, unknown, "default", false},
		"unknown address, another key": {unknown, "key=dev", "default", true},
	} {
		f := situation{declared: "key=prod", record: c.record}.factors(t)
		b := Binding{Setup: f.Setup, Target: newRoot(t)}
		must(t, tfcli.WriteRecord(b.Target.Store.Data(tfcli.RecordFile), f.record.Backend))
		plan := tfcli.PlanFile{Backend: tfcli.Backend{Type: "s3", Config: settings(c.planned)}, Workspace: c.workspace}
		if got := b.Contradicts(plan); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

// The target has last used the workspace prod.
func TestWorkspaceInDoubt(t *testing.T) {
	for _, c := range []struct {
		declared, variable, plain string
		want                      error
	}{
		{declared: "prod", variable: "prod"},
		{declared: "prod", variable: "dev", want: ErrContradiction},
		{plain: "prod"},
		{plain: "dev", want: ErrWorkspaceConflict},
	} {
		root := newRoot(t)
		root.Workspace = c.declared
		root.Environ = process.Env{"TF_WORKSPACE=" + c.variable}
		must(t, Remember(root, "prod"))
		must(t, fsutil.Save(root.PlainData(tfcli.SelectionFile), c.plain))
		if err := SelectWorkspace(root, tfcli.Command("destroy")); !errors.Is(err, c.want) {
			t.Errorf("destroy with %+v: got %v", c, err)
		}
		if err := CheckSelection(root, parse(t, "init -force-copy")); !errors.Is(err, c.want) {
			t.Errorf("a migration with %+v: got %v", c, err)
		}
	}
}

func TestChoiceOfAnotherDataDir(t *testing.T) {
	for _, kind := range []string{"backend", "workspace"} {
		root := newRoot(t)
		for _, env := range []string{"dev", "prod"} {
			root.Environ = process.Env{"TF_DATA_DIR=." + env}
			must(t, noteChoice(root, kind, env, false, true))
		}
		for env, want := range map[string]error{"prod": nil, "dev": ErrBypassedState, "new": ErrBypassedState} {
			root.Environ = process.Env{"TF_DATA_DIR=." + env}
			if err := CheckDataDir(root, tfcli.Command("destroy")); !errors.Is(err, want) {
				t.Errorf("%s with the %s of prod: got %v, want %v", env, kind, err, want)
			}
		}
	}
}
