package pin

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

const widget = "registry.terraform.io/acme/widget"

// app is a module with the roots dev and prod. It requires widget, whose newest version is 1.9.0. Versions are written as "0" for 1.0.0.
type app struct {
	constraint string // empty: ~> 1.0
	pins       string // of dev and prod; "-" for one without a rule
	lockFile   string
	lock       DependencyLock
	workspace  string // locked for others
	upgrade    Upgrade
	merge      []string // the pins of base, ours and theirs
	hasFailed  bool     // the registry
}

func minorVersions(text string) (versions []string) {
	for minor := range strings.FieldsSeq(text) {
		versions = append(versions, "1."+minor+".0")
	}
	return versions
}

func (a app) state(pins string) *State {
	f := Files{Tool: provider.Terraform, Facts: fact.Facts{}, Lists: map[string]Lists{}, Locks: map[string]map[string]string{}}
	f.Book = tfversions.Book{}
	for i, version := range minorVersions(pins) {
		if version != "1.-.0" {
			f.Lists[[]string{"//app:dev", "//app:prod"}[i]] = Lists{IsRoot: true, Present: true, Providers: []string{"acme/widget:" + version}}
		}
	}
	for _, version := range minorVersions(a.lockFile) {
		f.Locks["app"] = map[string]string{widget: version}
	}
	for _, version := range minorVersions(a.workspace) {
		f.Book["other"+version] = &tfversions.Record{Blocks: tfversions.Blocks{{Kind: Provider, Source: widget, Version: version}}}
		f.Facts.Set(fact.VerifiedKeyOf(widget, version), struct{}{})
	}
	return NewState(f, nil)
}

func (a app) input(t *testing.T) Input {
	address, errAddress := provider.ParseAddress(widget, provider.Terraform)
	constraint, errConstraint := provider.ParseConstraint(cmp.Or(a.constraint, "~> 1.0"))
	if err := errors.Join(errAddress, errConstraint); err != nil {
		t.Fatal(err)
	}
	in := Input{Now: a.state(a.pins), Upgrade: a.upgrade, Manifest: &fact.Request{Tool: provider.Terraform}, HasFacts: true}
	read := &config.Directory{Constraints: map[provider.Address]provider.Constraint{address: constraint}, Locked: in.Now.Locks["app"]}
	dir := NewDirectory("app", read, Rule{Label: "//app:app", Listed: true}, Scope{Gathered: true}, a.lock)
	for _, label := range []string{"//app:dev", "//app:prod"} {
		NewRoot(dir, Rule{Label: label, Listed: true})
	}
	in.Consumers = dir.withRoots()
	for _, version := range minorVersions(a.workspace) {
		in.Consumers = append(in.Consumers, NewDirectory("other"+version, &config.Directory{}, Rule{}, Scope{Gathered: true}, DependencyLock{}))
	}
	if a.merge != nil {
		in.Merge = &Merge{Base: a.state(a.merge[0]), Ours: a.state(a.merge[1]), Theirs: a.state(a.merge[2])}
	}
	return in
}

// catalog has the registry's answer already, and sends no request.
func (a app) catalog(in Input) *Catalog {
	catalog := NewCatalog(provider.Terraform, in.Now.Facts)
	catalog.published[in.Consumers[0].required(provider.Terraform)[0].Key()] = "1.9.0"
	if a.hasFailed {
		for key, version := range catalog.published {
			r, _ := parseKey(key)
			catalog.fail(Failure{Requirement: r, Version: version, Err: errors.New("unavailable")})
		}
	}
	return catalog
}

// describe returns the versions, with the cause of each change.
func describe(uses Uses) (all []string) {
	for _, use := range uses {
		text := use.Version
		if isChange(use.Old, use.Version) {
			text += ":" + string(use.Cause)
		}
		all = append(all, text)
	}
	return all
}

func TestChooseAll(t *testing.T) {
	t.Parallel()
	untracked := DependencyLock{IsUntracked: true}
	all, onlyDev := Upgrade{All: true}, Upgrade{All: true, Roots: []string{"//app:dev"}}
	named := Upgrade{Sources: map[string]string{widget: "1.1.0"}, Roots: []string{"//app:prod"}}
	for name, c := range map[string]struct {
		app
		want string // of dev and prod
	}{
		"1: a tracked lock file":      {app{lockFile: "1", pins: "2 1", workspace: "3"}, "1.1.0:lock_file 1.1.0"},
		"1: unless it is excluded":    {app{lockFile: "0", pins: "2 2", constraint: ">= 1.1"}, "1.2.0 1.2.0"},
		"2: each root's own pin":      {app{pins: "2 1", workspace: "3"}, "1.2.0 1.1.0"},
		"2: before an untracked file": {app{pins: "2 1", lockFile: "3", lock: untracked}, "1.2.0 1.1.0"},
		"2: a new root inherits":      {app{pins: "- 1", lockFile: "2", lock: untracked, workspace: "3"}, "1.1.0 1.1.0"},
		"3: an untracked file":        {app{lockFile: "1", lock: untracked, workspace: "3"}, "1.1.0 1.1.0"},
		"4: the newest locked":        {app{workspace: "1 3"}, "1.3.0 1.3.0"},
		"4: first that of its twin":   {app{pins: "2 0", workspace: "0 2 3", constraint: ">= 1.1"}, "1.2.0 1.2.0:constraint"},
		"5: the newest published":     {app{}, "1.9.0 1.9.0"},
		"5: nothing locked will do":   {app{pins: "0 0", workspace: "0", constraint: ">= 1.1"}, "1.9.0:constraint 1.9.0:constraint"},

		"an upgrade goes to step 5":  {app{pins: "2 1", lockFile: "1", upgrade: all}, "1.9.0:upgrade 1.9.0:upgrade"},
		"of one root":                {app{pins: "2 1", upgrade: onlyDev}, "1.9.0:upgrade 1.1.0"},
		"to a named version":         {app{pins: "2 2", upgrade: named}, "1.2.0 1.1.0:upgrade"},
		"a lock file moves them all": {app{pins: "1 1", lockFile: "1", upgrade: onlyDev}, "1.9.0:upgrade 1.9.0:upgrade"},
		"a failed source stays":      {app{pins: "2 1", upgrade: all, hasFailed: true}, "1.2.0 1.1.0"},

		"each side changed one root": {app{pins: "2 1", merge: []string{"1 1", "2 1", "1 3"}}, "1.2.0 1.3.0:merge"},
		"a downgrade is a change":    {app{pins: "2 2", merge: []string{"2 2", "2 2", "2 1"}}, "1.2.0 1.1.0:merge"},
		"both changed one root":      {app{pins: "2 1", merge: []string{"1 1", "2 1", "3 1"}}, "1.3.0:merge 1.1.0"},
		"both sides are excluded": {
			app{pins: "2 2", merge: []string{"1 1", "2 2", "3 3"}, constraint: ">= 1.4"}, "1.9.0:constraint 1.9.0:constraint",
		},
	} {
		in := c.input(t)
		in.Consumers = ownConsumers(in)
		versions := newChooser(in, nil, c.catalog(in).Answers).chooseAll()
		got := append(describe(versions[in.Consumers[1]]), describe(versions[in.Consumers[2]])...)
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestEachCallHasItsBlock(t *testing.T) {
	t.Parallel()
	root := &Consumer{Label: "//app:prod", Listed: true, Dir: "app", IsRoot: true, Config: &config.Directory{}}
	f := Files{Tool: provider.Terraform, Lists: map[string]Lists{
		root.Label: {IsRoot: true, Present: true, Modules: []string{"acme/net/aws/1.1.0", "acme/net/aws/1.2.0"}},
	}}
	f.Book = tfversions.Book{"app": {Targets: map[string]tfversions.Blocks{}}}
	for i, version := range minorVersions("2 1") {
		site := fmt.Sprint("module.net", i)
		root.Config.Calls = append(root.Config.Calls, config.RemoteCall{Source: "acme/net/aws", Site: site, Found: &config.Remote{}})
		block := tfversions.Block{Kind: Module, Source: netSource, Version: version, Calls: []string{site}}
		f.Book["app"].Targets[":prod"] = append(f.Book["app"].Targets[":prod"], block)
	}
	versions := newChooser(Input{Consumers: []*Consumer{root}, Now: NewState(f, nil)}, nil, Answers{}).chooseAll()
	if got := fmt.Sprint(describe(versions[root])); got != "[1.2.0 1.1.0]" {
		t.Errorf("got %s", got)
	}
}

func TestLaterFailureChangesOnlyTheNextPlan(t *testing.T) {
	t.Parallel()
	a := app{pins: "2 1", upgrade: Upgrade{All: true}}
	in := a.input(t)
	catalog := a.catalog(in)
	failures := []Failure{{Kind: Provider, Source: widget, Version: "1.9.0", Err: errors.New("refused")}}
	for round, want := range []string{"1.9.0", "1.1.0"} {
		plan, err := NewPlan(t.Context(), in, catalog)
		if err != nil {
			t.Fatal(err)
		}
		isFirst := round == 0
		if got := catalog.HoldBack(plan, nil, failures); got != isFirst {
			t.Errorf("plan %d: HoldBack returns %v", round, got)
		}
		if got := plan.Verifying.HasFailure(widget); got == isFirst {
			t.Errorf("plan %d: HasFailure returns %v", round, got)
		}
		if got := plan.Versions[plan.Consumers[2]].Find(widget, "").Version; got != want {
			t.Errorf("plan %d: prod has %s, want %s", round, got, want)
		}
	}
}

func TestNewPlanLeavesItsInput(t *testing.T) {
	t.Parallel()
	a := app{pins: "2 1", lockFile: "3", lock: DependencyLock{IsUntracked: true}, upgrade: Upgrade{All: true}}
	in := a.input(t)
	plan, err := NewPlan(t.Context(), in, a.catalog(in))
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(in, a.input(t)) {
		t.Error("the input has changed")
	}
	if got := VersionChanges(resolution.Diff(plan.Report.Resolutions(plan.Report.WorkingTree(nil), Mirror{}, nil))); len(got) != 2 {
		t.Errorf("changes %v", got)
	}
}
