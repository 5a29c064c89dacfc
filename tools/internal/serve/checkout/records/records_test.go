package records_test

import (
	"cmp"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

const (
	branch = "git::https://git.acme.dev/dns.git?ref=main"
	net    = "registry.terraform.io/acme/net/aws"
)

var plain, ahead, gone = strings.Repeat("a", 40), strings.Repeat("b", 40), strings.Repeat("c", 40)

// mirror has net, and two commits of the branch.
var mirror = stage.Mirror{
	MirrorJSON: "providers.json",
	Modules: []stage.RemoteModule{
		{Source: branch, Package: fact.ModulePackage{Commit: plain}},
		{Source: module.AtCommit(branch, ahead), Package: fact.ModulePackage{Commit: ahead}},
		{Source: net, Version: "1.0.0"},
	},
	ModuleEntries: []stage.ModuleEntry{{Source: branch}, {Source: net, Constraint: "1.0.0"}},
}

func recordOf(blocks ...tfversions.Block) *tfversions.Record {
	return &tfversions.Record{Blocks: blocks}
}

func onBranch(commit string) *tfversions.Record { return recordOf(recordstest.Module(branch, commit)) }

// readerOf has no checkout if next is nil.
func readerOf(own *tfversions.Record, next *records.Forecast) *records.Reader {
	r := records.New(mirror, provider.Terraform, func(string) (*tfversions.Record, error) { return own, nil })
	if next != nil {
		r.NextLock = func(string) (records.Forecast, error) { return *next, nil }
	}
	return r
}

func callOf(dir, source string) records.Call {
	parsed, _ := module.ParseSource(source, provider.Terraform)
	return records.Call{Dir: dir, Source: parsed}
}

func TestCommitOfABranch(t *testing.T) {
	covered := &records.Forecast{IsCovered: true, Record: onBranch(ahead)}
	for name, c := range map[string]struct {
		own        *tfversions.Record
		next       *records.Forecast
		onlyLocked bool
		want       string // empty if the tool downloads the tip
		err        error
	}{
		"under the plain name":  {own: onBranch(plain), want: plain},
		"under its own name":    {own: onBranch(ahead), want: ahead},
		"restored":              {own: onBranch(gone), next: covered, err: records.ErrLacking},
		"restored in a copy":    {own: onBranch(gone), err: records.ErrLacking},
		"excluded, with a file": {own: onBranch(gone), next: &records.Forecast{}},
		"excluded":              {next: &records.Forecast{InUse: onBranch(ahead).Blocks}},
		"returning from a tag":  {next: &records.Forecast{IsCovered: true, NeedsTip: []string{branch}}},
		"moved":                 {next: covered, want: ahead},
		"moved, under --locked": {next: covered, onlyLocked: true, err: records.ErrUnrecorded},
		"new":                   {next: &records.Forecast{IsCovered: true, InUse: onBranch(plain).Blocks}},
		"new, in a copy":        {},
		"perhaps renamed":       {next: &records.Forecast{IsCovered: true, UnclearMove: errors.New("moved?")}, err: records.ErrUnrecorded},
	} {
		r := readerOf(c.own, c.next)
		r.OnlyLocked = c.onlyLocked
		pkg, err := r.Package(callOf("dev", branch))
		if !errors.Is(err, c.err) || cmp.Or(pkg, &stage.RemoteModule{}).Package.Commit != c.want {
			t.Errorf("%s: got %+v and %v, want %q and %v", name, pkg, err, c.want, c.err)
		}
	}
}

func TestOnlyCommitOfOthersServesOnlyTests(t *testing.T) {
	m := mirror
	m.Modules = m.Modules[:1]
	for _, isStateless := range []bool{true, false} {
		call := callOf("dev", branch)
		call.IsStateless = isStateless
		if pkg, err := records.New(m, provider.Terraform, nil).Package(call); err != nil || (pkg != nil) != isStateless {
			t.Errorf("with IsStateless = %t: got %+v and %v", isStateless, pkg, err)
		}
	}
}

func TestSwitchToABranchStopsOnlyAPlanWithAnOlderCommit(t *testing.T) {
	usesNet, hasOtherCall := recordOf(recordstest.Module(net, "1.0.0")), onBranch(plain)
	hasOtherCall.Blocks[0].Calls = []string{"module.other"}
	hadLocalSource := onBranch(plain)
	hadLocalSource.Blocks[0].LocalCalls = []string{tfversions.SourceSite}
	hasOtherCall.Blocks = append(hasOtherCall.Blocks, recordstest.Module(strings.Replace(branch, "main", "v1.0.0", 1), ""))
	switched := &records.Forecast{IsCovered: true, NeedsTip: []string{branch}}
	for name, c := range map[string]struct {
		own                       *tfversions.Record
		next                      *records.Forecast
		isTemplate, isHandWritten bool
		isRefused, warns          bool
	}{
		"to the branch of another call": {own: hasOtherCall, next: switched, isRefused: true},
		"from a local copy":             {own: hadLocalSource, next: switched, isRefused: true},
		"to a hand-written entry":       {own: usesNet, next: switched, isHandWritten: true, isRefused: true},
		"of a template":                 {own: usesNet, next: switched, isTemplate: true, isRefused: true},
		"to the tip":                    {own: usesNet, next: switched},
		"a copied call":                 {own: hasOtherCall, next: &records.Forecast{IsCovered: true}},
		"a moved call":                  {next: &records.Forecast{IsCovered: true, Record: onBranch(ahead)}, warns: true},
	} {
		m, call := mirror, callOf("dev", branch)
		if call.IsTemplate = c.isTemplate; c.isHandWritten {
			m.ModuleEntries = nil
		}
		r := records.New(m, provider.Terraform, func(string) (*tfversions.Record, error) { return c.own, nil })
		r.NextLock = func(string) (records.Forecast, error) { return *c.next, nil }
		for _, plans := range []bool{true, false} {
			warning, err := r.CheckBranches([]records.Call{call}, plans)
			if errors.Is(err, records.ErrSwitchedRef) != (c.isRefused && plans) || (warning != "") != c.warns {
				t.Errorf("%s, with plans = %t: got %q and %v", name, plans, warning, err)
			}
		}
	}
}

func TestOwnFileWinsOverAFormerLock(t *testing.T) {
	top, m := t.TempDir(), mirror
	m.Former = []byte(`[{"module": "` + branch + `", "wanted_by": ["dev/main.tf: module.a", "prod/main.tf: module.a", "qa/main.tf: module.a"]},
		{"branch": "` + branch + `", "commit": "` + ahead + `", "wanted_by": ["pin of dev", "pin of qa"]}]`)
	recordstest.Write(t, filepath.Join(top, "qa"), recordstest.Module(branch, plain))
	var got []string
	for _, dir := range []string{"dev", "prod", "qa", "../copy"} {
		pkg, err := records.In(top, m, provider.Terraform).Package(callOf(dir, branch))
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, pkg.Package.Commit)
	}
	if want := []string{ahead, plain, plain, plain}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A Bazel test or action has no top file among its inputs.
func TestSharedModuleInALinkTree(t *testing.T) {
	t.Parallel()
	hub, withCopy := t.TempDir(), mirror
	section := &tfversions.Record{ID: "0000000a", Role: tfversions.SharedModule, Blocks: tfversions.Blocks{recordstest.Module(net, "1.0.0")}}
	recordstest.WriteFile(t, hub, tfversions.File{"lib": section})
	withCopy.TopVersions = filepath.Join(hub, tfversions.FileName)
	for tree, isFound := range map[string]bool{"test.runfiles/_main": true, "execroot/_main": true, "checkout": false} {
		record, err := records.In(filepath.Join(t.TempDir(), tree), withCopy, provider.Terraform).Of("lib")
		if err != nil || (record != nil) != isFound {
			t.Errorf("%s: got %v and the error %v", tree, record, err)
		}
	}
}
