// Package modinstall says what the lock has for one directory, and installs its remote modules. The tool then finds them, and downloads
// nothing.
//
//  1. Follow the calls of the directory, as the tool would. Choose a locked package for each remote one (choose.go).
//  2. Put that package where the tool would (replace.go), unless it is there (copy.go).
//  3. Write modules.json as the tool would (records.go), so that the tool can take over at any point.
//
// A call that is not locked is left to the tool, with everything below it. A locked one never is: it is served, or the command fails.
// init and get always take these steps (install.go), and so do root targets (target.go). Other commands take them only if something
// differs (watch.go), and `apply FILE` only for the packages of its plan (plans.go). No copy changes during an apply (applying.go).
//
// The same record tells which versions of providers the directory has (providers.go).
package modinstall

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Locked is what a workspace has locked, as one directory sees it.
type Locked struct {
	// Fetch returns a module with its archive. It is nil if all modules of the mirror already have their archives.
	Fetch func(stage.RemoteModule) (stage.RemoteModule, error)
	// ComparesText says that the release of Terraform that runs compares sources as text; see module.ComparesText.
	ComparesText bool
	// SourceForm is the result of SourceFormOf for the release that runs.
	SourceForm SourceForm
	// Records has the versions of the directory.
	Records *records.Reader

	tool   provider.Tool
	mirror stage.Mirror // its archives have absolute paths
	place  locate.Place
	dir    string                      // the directory whose record has the versions; empty if that is unknown
	roots  func() map[string]pin.Lists // the lists of the directory's roots, by label

	stamps   parsedStamps
	isTarget bool   // the mirror has only what one target has fetched
	target   string // its label
}

// RootsFunc returns what the root targets of a directory list, by label. It is all that serving knows of the optional targets. A list
// counts only where no locked.tfversions has a block, as with a hand-written mirror.
type RootsFunc func(checkout, dir string) map[string]pin.Lists

// For returns what is locked for a place, as with_mirror and the short commands see it. It calls rootsOf only when needed, and only inside
// the checkout. A directory outside it, such as another program's temporary copy, uses the locked.tfversions that was copied along.
func For(place locate.Place, mirror stage.Mirror, tool provider.Tool, rootsOf RootsFunc) *Locked {
	l := at(place, mirror, tool)
	l.roots = sync.OnceValue(func() map[string]pin.Lists {
		if place.Name == "" {
			return nil
		}
		return rootsOf(place.Checkout, place.Name)
	})
	return l
}

// ForTarget returns what is locked for one Bazel target, given the part of the mirror that it has fetched. The root targets of a directory
// can have different versions, so root is the label of the one that runs, or "" for another kind of target. module is the label of the
// directory's module.
func ForTarget(place locate.Place, module, root string, mirror stage.Mirror, tool provider.Tool) *Locked {
	l := at(place, mirror, tool)
	l.roots = func() map[string]pin.Lists { return map[string]pin.Lists{root: {}} }
	l.isTarget, l.target = true, cmp.Or(root, module)
	return l
}

// at returns a Locked for a place, whose field roots the caller still has to set. Outside the checkout, its directory is a path such as
// ../copy.
func at(place locate.Place, mirror stage.Mirror, tool provider.Tool) *Locked {
	l := &Locked{Records: records.In(place.Checkout, mirror, tool), tool: tool, mirror: mirror, place: place, dir: place.Name}
	if place.IsOutside && !place.LacksUnit() {
		l.dir = fsutil.Relative(place.Checkout, cmp.Or(place.Unit, place.Dir))
	}
	return l
}

// Check returns why the directory's locked.tfversions cannot be read, such as a merge conflict, or nil.
func (l *Locked) Check() error { return l.Records.Check(l.dir) }

// record returns the record of the directory, or nil if it has none or Check fails.
func (l *Locked) record() *tfversions.Record {
	record, _ := l.Records.Of(l.dir) // see Check
	return record
}

// rootsOrSelf returns the lists of the directory's root targets, by label. For a directory without any, it returns one empty list under the
// label "".
func (l *Locked) rootsOrSelf() map[string]pin.Lists {
	if len(l.roots()) == 0 {
		return map[string]pin.Lists{"": {}}
	}
	return l.roots()
}

// Roots returns the sorted labels of the directory's root targets.
func (l *Locked) Roots() []string { return slices.Sorted(maps.Keys(l.roots())) }
