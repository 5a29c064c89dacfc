package pin

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
)

// member is a directory that requires widget.
type member struct {
	dir        string
	constraint string // with those of the modules that it calls
	pin        string
	calls      string // directories, also those that it calls indirectly; "test.a" if a test file leads to a
	hasRoot    bool
	isCovered  bool
}

// collection is a workspace that has locked widget 2.0.0 for others.
type collection struct {
	members     []member
	upgrade     Upgrade
	handWritten bool
}

func (c collection) input(t *testing.T) Input {
	address, _ := provider.ParseAddress(widget, provider.Terraform)
	f := Files{Tool: provider.Terraform, Facts: fact.Facts{}, Lists: map[string]Lists{}}
	in := Input{Upgrade: c.upgrade, Manifest: &fact.Request{Tool: provider.Terraform}, HasFacts: true, HandWritten: c.handWritten}
	locked := []string{"2.0.0"}
	for _, m := range c.members {
		constraint, err := provider.ParseOptionalConstraint(m.constraint)
		if err != nil {
			t.Fatal(err)
		}
		read := &config.Directory{Constraints: map[provider.Address]provider.Constraint{address: constraint}}
		for called := range strings.FieldsSeq(m.calls) {
			read.Local = append(read.Local, config.Call{Address: called, Dir: strings.TrimPrefix(called, "test.")})
		}
		dir := NewDirectory(m.dir, read, Rule{Label: "//" + m.dir + ":module", Listed: true}, Scope{Gathered: !m.isCovered}, DependencyLock{})
		if m.hasRoot {
			NewRoot(dir, Rule{Label: "//" + m.dir + ":tf", Listed: true})
		}
		for _, consumer := range dir.withRoots() {
			in.Consumers = append(in.Consumers, consumer)
			if m.pin != "" {
				f.Lists[consumer.Label] = Lists{IsRoot: consumer.IsRoot, Present: true, Providers: []string{"acme/widget:" + m.pin}}
				locked = append(locked, m.pin)
			}
		}
	}
	if !c.handWritten {
		f.Book = tfversions.Book{"others": {Blocks: tfversions.Blocks{{Kind: Provider, Source: widget, Version: locked[0]}}}}
		in.Consumers = append(in.Consumers, NewDirectory("others", &config.Directory{}, Rule{}, Scope{Gathered: true}, DependencyLock{}))
	}
	for _, version := range locked {
		f.Facts.Set(fact.VerifiedKeyOf(widget, version), struct{}{})
		if c.handWritten {
			in.Manifest.Providers = append(in.Manifest.Providers, fact.NewEntry(widget, version))
		}
	}
	in.Now = NewState(f, nil)
	return in
}

// choose returns the version of the first member, and the constraints for which the registry was queried.
func (c collection) choose(t *testing.T) (version string, queried []string) {
	in := c.input(t)
	answers := NewCatalog(provider.Terraform, in.Now.Facts).Answers
	chooser := newChooser(in, EntriesOf(in.Manifest, in.Now.Facts), answers)
	versions := chooser.chooseAll()
	for len(versions.open()) > 0 {
		for _, r := range versions.open() {
			answers.published[r.Key()] = r.Newest([]string{"1.1.0", "1.2.0", "1.9.0", "2.0.0", "2.1.0", "3.0.2-rc07"})
			queried = append(queried, cmp.Or(r.Constraint, "any"))
		}
		versions = chooser.chooseAll()
	}
	slices.Sort(queried)
	return describe(versions[in.Consumers[0]])[0], slices.Compact(queried)
}

func TestLibraries(t *testing.T) {
	t.Parallel()
	type all = []member
	const rc = "3.0.2-rc07"
	lib := func(constraint, pin string) member { return member{dir: "lib", constraint: constraint, pin: pin} }
	root := func(dir, constraint, pin string) member {
		return member{dir: dir, constraint: constraint, pin: pin, calls: "lib", hasRoot: true}
	}
	fresh, dev := lib("", ""), root("dev", "~> 1.0", "1.1.0")
	example := member{dir: "example", calls: "lib"}
	everything, onlyDev := Upgrade{All: true}, Upgrade{All: true, Roots: []string{"//dev"}}
	for name, c := range map[string]struct {
		members     []member
		upgrade     Upgrade
		handWritten bool
		want        string // of the first member
		queried     string
	}{
		"without callers":              {members: all{fresh}, want: "2.0.0"},
		"the version of its caller":    {members: all{fresh, dev}, want: "1.1.0"},
		"the newest of its callers":    {members: all{fresh, dev, root("prod", "~> 1.0", "1.2.0")}, want: "1.2.0"},
		"a new caller is chosen first": {members: all{fresh, root("dev", "~> 1.0", "")}, want: "1.9.0", queried: "~> 1.0"},
		"a pin stays":                  {members: all{lib("", "2.0.0"), dev}, want: "2.0.0"},
		"unless it is excluded":        {members: all{lib(">= 1.1", "1.0.0"), dev, root("prod", "", "1.0.0")}, want: "1.1.0:constraint"},
		"its tests exclude theirs": {
			members: all{lib("< 1.9", ""), root("dev", "~> 1.0", "")}, want: "1.2.0", queried: "< 1.9.0; ~> 1.0",
		},
		"a module with a root is none": {members: all{{dir: "lib", hasRoot: true}, dev}, want: "2.0.0"},
		"a hand-written mirror":        {members: all{fresh, dev}, handWritten: true, want: "1.1.0"},
		"without entries of its own":   {members: all{{dir: "lib", isCovered: true}, dev, {dir: "other", hasRoot: true}}, want: "1.1.0"},

		"a root before an example": {members: all{fresh, example, dev}, want: "1.1.0"},
		"a top without a root, before a library": {
			members: all{fresh, {dir: "mid", pin: "2.0.0", calls: "lib"}, {dir: "top", pin: "1.1.0", calls: "mid lib"}}, want: "1.1.0",
		},
		"the helper of a library's test": {members: all{{dir: "setup"}, {dir: "lib", calls: "test.setup"}, dev}, want: "1.1.0"},
		"an example that a test runs":    {members: all{example, {dir: "lib", calls: "test.example test.lib"}, dev}, want: "1.1.0"},
		"also without a root":            {members: all{example, {dir: "lib", pin: "1.1.0", calls: "test.example test.lib"}}, want: "1.1.0"},
		"tests in a circle": {
			members: all{{dir: "a", calls: "test.b"}, {dir: "b", pin: "1.1.0", calls: "test.c"}, {dir: "c", calls: "test.a"}}, want: "1.1.0",
		},

		"an upgrade stops at its callers": {
			members: all{lib("", "1.1.0"), dev}, upgrade: everything, want: "1.9.0:upgrade", queried: "~> 1.0",
		},
		"but never goes back": {members: all{lib("", "2.0.0"), dev}, upgrade: everything, want: "2.0.0", queried: "~> 1.0"},
		"unless its caller does": {
			members: all{lib("", "1.2.0"), root("dev", "~> 1.0", "1.2.0")}, upgrade: Upgrade{Sources: map[string]string{widget: "1.1.0"}},
			want: "1.1.0:upgrade",
		},
		"of its last caller": {members: all{lib("", "1.1.0"), dev}, upgrade: onlyDev, want: "1.9.0:upgrade", queried: "~> 1.0"},
		"of one caller of two": {
			members: all{lib("", "1.1.0"), dev, root("prod", "~> 1.0", "1.1.0")}, upgrade: onlyDev, want: "1.1.0", queried: "~> 1.0",
		},
		"that subtracts it": {
			members: all{lib("", "1.1.0"), dev}, upgrade: Upgrade{All: true, Roots: []string{"-//lib"}}, want: "1.1.0", queried: "~> 1.0",
		},
		"to a version that they exclude": {
			members: all{lib("", "1.1.0"), dev}, upgrade: Upgrade{Sources: map[string]string{widget: "2.1.0"}}, want: "1.1.0",
		},
		"that names it and a version": {
			members: all{lib("", "1.1.0"), dev}, upgrade: Upgrade{Sources: map[string]string{widget: "2.1.0"}, Roots: []string{"//lib"}},
			want: "2.1.0:upgrade",
		},

		"a prerelease":                 {members: all{lib(">= 3", ""), root("dev", ">= 3, "+rc, "")}, want: rc, queried: ">= 3.0.0, " + rc},
		"that is newer than a release": {members: all{fresh, dev, root("prod", rc, rc)}, want: rc},
		"that its constraint excludes": {members: all{lib("< 3", ""), root("dev", rc, rc)}, want: "2.0.0"},
		"does not replace a pin":       {members: all{lib("", "2.0.0"), root("dev", rc, rc)}, want: "2.0.0"},
		"except in an upgrade": {
			members: all{lib("", "2.0.0"), root("dev", rc, rc)}, upgrade: everything, want: rc + ":upgrade", queried: rc,
		},
		"until no caller names it":     {members: all{lib("", rc), dev}, want: "1.1.0:constraint"},
		"of a root that does not call": {members: all{fresh, {dir: "other", constraint: rc, pin: rc, hasRoot: true}}, want: "2.0.0"},
	} {
		got, queried := collection{c.members, c.upgrade, c.handWritten}.choose(t)
		if got != c.want || strings.Join(queried, "; ") != c.queried {
			t.Errorf("%s: got %s after queries for %q, want %s after %q", name, got, queried, c.want, c.queried)
		}
	}
}
