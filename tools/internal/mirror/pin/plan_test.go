package pin_test

import (
	"testing"

	"rules_tf_mirror/tools/internal/mirror/pin"
)

// Each row of the table in this file is one run of //:providers_lock. In the rows, acme/widget and acme/gadget are providers, and
// acme/net/aws and acme/subnet/aws are registry modules. A rule that takes several runs, a commit or a merge has
// a table of stories instead; see harness_test.go.

// lockRun describes a repository before and after one run.
type lockRun struct {
	published   []string // the releases in the registry, each as "SOURCE VERSION", or "MODULE VERSION requires SOURCE CONSTRAINT"
	directories []lockedDirectory
	entries     []handWrittenEntry

	// There is no mirror_json, so directories can use only the providers of the entries. Each commits its .terraform.lock.hcl.
	isHandWrittenMirror bool

	upgrade  pin.Upgrade // what --upgrade, --root and --like ask for
	excluded []string    // exclude_versions of tf.download

	heldBack []string // the expected holds, each as "DIRECTORY: SOURCE VERSION"
}

// lockedDirectory is a root module or a library. Several requirements or versions are separated by semicolons.
type lockedDirectory struct {
	name          string
	requires      string // in its main.tf, as "SOURCE CONSTRAINT"
	before, after string // its locked versions, as "SOURCE VERSION"

	isLibrary bool   // it has no backend, and follows its callers
	calls     string // the name of a library, which must be listed earlier
}

// handWrittenEntry is a provider, module or tool that MODULE.bazel lists.
type handWrittenEntry struct {
	requires      string // "SOURCE CONSTRAINT"
	before, after string // its selected version
}

func TestNewPlan(t *testing.T) {
	t.Parallel()
	for name, run := range map[string]lockRun{
		"an upgrade selects the newest release that each constraint allows": {
			published: []string{"acme/widget 1.0.0", "acme/widget 1.1.0", "acme/widget 2.0.0", "acme/widget 3.0.0"},
			upgrade:   pin.Upgrade{All: true},
			directories: []lockedDirectory{
				{name: "app", requires: "acme/widget ~> 1.0", before: "acme/widget 1.0.0", after: "acme/widget 1.1.0"},
				{name: "behind", requires: "acme/widget ~> 1.0.0", before: "acme/widget 1.0.0", after: "acme/widget 1.0.0"},
				{name: "ahead", requires: "acme/widget ~> 2.0", before: "acme/widget 2.0.0", after: "acme/widget 2.0.0"},
			},
		},
		"an upgrade reaches modules and their nested modules": {
			published: []string{
				"acme/net/aws 1.0.0 requires acme/subnet/aws ~> 1.0", "acme/net/aws 1.1.0 requires acme/subnet/aws ~> 1.0",
				"acme/subnet/aws 1.0.0", "acme/subnet/aws 1.2.0",
			},
			upgrade: pin.Upgrade{All: true},
			directories: []lockedDirectory{
				{
					name: "app", requires: "acme/net/aws ~> 1.0",
					before: "acme/net/aws 1.0.0; acme/subnet/aws 1.0.0", after: "acme/net/aws 1.1.0; acme/subnet/aws 1.2.0",
				},
				{name: "behind", requires: "acme/subnet/aws ~> 1.0.0", before: "acme/subnet/aws 1.0.0", after: "acme/subnet/aws 1.0.0"},
			},
		},
		"an upgrade reaches hand-written entries and tools": {
			published: []string{
				"acme/widget 1.0.0", "acme/widget 1.1.0", "acme/gadget 1.0.0", "acme/gadget 2.0.0", "acme/net/aws 1.0.0", "acme/net/aws 1.1.0",
				"terraform 1.14.0", "terraform 1.15.0",
			},
			upgrade: pin.Upgrade{All: true},
			entries: []handWrittenEntry{
				{requires: "acme/widget ~> 1.0", before: "1.0.0", after: "1.1.0"},
				{requires: "acme/net/aws ~> 1.0", before: "1.0.0", after: "1.1.0"},
				{requires: "terraform ~> 1.14", before: "1.14.0", after: "1.15.0"},
				{requires: "acme/gadget ~> 1.0", before: "1.0.0", after: "1.0.0"},
			},
		},
		"in a hand-written mirror, an upgrade gives each directory the version of an entry": {
			published:           []string{"acme/widget 1.0.0", "acme/widget 1.0.1", "acme/widget 1.1.0", "acme/widget 1.2.0"},
			upgrade:             pin.Upgrade{All: true},
			isHandWrittenMirror: true,
			entries: []handWrittenEntry{
				{requires: "acme/widget ~> 1.0.0", before: "1.0.0", after: "1.0.1"},
				{requires: "acme/widget ~> 1.1", before: "1.1.0", after: "1.2.0"},
			},
			directories: []lockedDirectory{
				{name: "dev", requires: "acme/widget ~> 1.0", before: "acme/widget 1.1.0", after: "acme/widget 1.2.0"},
				{name: "prod", requires: "acme/widget ~> 1.0", before: "acme/widget 1.0.0", after: "acme/widget 1.2.0"},
				{name: "behind", requires: "acme/widget ~> 1.0.0", before: "acme/widget 1.0.0", after: "acme/widget 1.0.1"},
			},
		},
		"an upgrade gives a library the newest version of its callers": {
			published: []string{"acme/widget 1.0.0", "acme/widget 1.0.1", "acme/widget 1.1.0", "acme/widget 1.1.1", "acme/widget 2.0.0"},
			upgrade:   pin.Upgrade{All: true},
			directories: []lockedDirectory{
				{name: "shared", isLibrary: true, requires: "acme/widget >= 1.0", before: "acme/widget 1.0.0", after: "acme/widget 1.1.1"},
				{name: "prod", calls: "shared", requires: "acme/widget ~> 1.0.0", before: "acme/widget 1.0.0", after: "acme/widget 1.0.1"},
				{name: "dev", calls: "shared", requires: "acme/widget ~> 1.0", before: "acme/widget 1.1.0", after: "acme/widget 1.1.1"},
			},
		},
		"a scoped upgrade changes only the directories that --root selects": {
			published: []string{"acme/widget 1.0.0", "acme/widget 1.1.0", "acme/widget 1.2.0"},
			upgrade:   pin.Upgrade{All: true, Roots: []string{"//dev"}},
			directories: []lockedDirectory{
				{name: "dev", requires: "acme/widget ~> 1.0", before: "acme/widget 1.0.0", after: "acme/widget 1.2.0"},
				{name: "behind", requires: "acme/widget ~> 1.0", before: "acme/widget 1.0.0", after: "acme/widget 1.0.0"},
				{name: "ahead", requires: "acme/widget ~> 1.0", before: "acme/widget 1.1.0", after: "acme/widget 1.1.0"},
			},
		},
		"a promotion gives prod the version of dev, and not the newest release": {
			published: []string{"acme/widget 1.0.0", "acme/widget 1.1.0", "acme/widget 1.2.0", "acme/widget 1.3.0"},
			upgrade:   pin.Upgrade{All: true, Roots: []string{"//prod"}, Like: []string{"//dev"}},
			directories: []lockedDirectory{
				{name: "dev", requires: "acme/widget ~> 1.0", before: "acme/widget 1.1.0", after: "acme/widget 1.1.0"},
				{name: "prod", requires: "acme/widget ~> 1.0", before: "acme/widget 1.0.0", after: "acme/widget 1.1.0"},
				{name: "behind", requires: "acme/widget ~> 1.0", before: "acme/widget 1.0.0", after: "acme/widget 1.0.0"},
				{name: "ahead", requires: "acme/widget ~> 1.0", before: "acme/widget 1.2.0", after: "acme/widget 1.2.0"},
			},
		},
		"an exclusion replaces the release with the nearest one": {
			published: []string{"acme/widget 1.0.0", "acme/widget 1.1.0", "acme/widget 1.1.1", "acme/widget 1.2.0"},
			excluded:  []string{"acme/widget:1.1.0"},
			directories: []lockedDirectory{
				{name: "app", requires: "acme/widget ~> 1.0", before: "acme/widget 1.1.0", after: "acme/widget 1.1.1"},
				{name: "behind", requires: "acme/widget ~> 1.0", before: "acme/widget 1.0.0", after: "acme/widget 1.0.0"},
				{name: "ahead", requires: "acme/widget ~> 1.0", before: "acme/widget 1.2.0", after: "acme/widget 1.2.0"},
			},
		},
		"a module is held back only where its new release contradicts a provider constraint": {
			published: []string{
				"acme/widget 1.0.0", "acme/widget 2.0.0", "acme/net/aws 1.0.0", "acme/net/aws 1.1.0 requires acme/widget >= 2.0",
			},
			upgrade: pin.Upgrade{All: true},
			directories: []lockedDirectory{
				{
					name: "behind", requires: "acme/net/aws ~> 1.0; acme/widget ~> 1.0",
					before: "acme/net/aws 1.0.0; acme/widget 1.0.0", after: "acme/net/aws 1.0.0; acme/widget 1.0.0",
				},
				{
					name: "ahead", requires: "acme/net/aws ~> 1.0; acme/widget ~> 2.0",
					before: "acme/net/aws 1.0.0; acme/widget 2.0.0", after: "acme/net/aws 1.1.0; acme/widget 2.0.0",
				},
			},
			heldBack: []string{"behind: acme/net/aws 1.1.0"},
		},
	} {
		t.Run(name, run.check)
	}
}

// check locks the versions that a run starts with, performs the run, and compares the result with the expected one.
func (run lockRun) check(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	r.isHandWritten = run.isHandWrittenMirror
	r.publish(run.published...)
	for _, d := range run.directories {
		d.write(r)
		d.lockAsBefore(r)
	}
	for _, d := range run.directories {
		if d.isLibrary { // it has followed each new caller
			d.lockAsBefore(r)
		}
	}
	for _, e := range run.entries {
		r.entry(e.requires, e.before)
	}
	r.exclude(run.excluded...)

	r.lockWith(options{upgrade: run.upgrade})
	for _, f := range r.last.failures {
		t.Errorf("the run has failed: %v", f.Err)
	}
	for _, d := range run.directories {
		r.has(d.name, d.after)
	}
	for _, e := range run.entries {
		r.selects(e.requires, e.after)
	}
	r.notTaken(run.heldBack...)
}

func (d lockedDirectory) write(r *repository) {
	if d.calls != "" {
		d.requires += "; ../" + d.calls
	}
	if d.isLibrary {
		r.library(d.name, d.requires)
	} else {
		r.root(d.name, d.requires)
	}
}

func (d lockedDirectory) lockAsBefore(r *repository) {
	if r.isHandWritten {
		r.trackedLockFile(d.name, d.before)
		return
	}
	r.lockWith(options{upgrade: pin.Upgrade{Sources: parseVersions(d.before), Roots: []string{"//" + d.name}}})
	r.has(d.name, d.before)
}
