package rootset

import (
	"slices"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
)

// Dir is a directory with its roots.
type Dir struct {
	*buildtree.Directory

	roots        []*Root // of its package
	removedRoots []*rule.Rule
	exports      []string // variable and backend files that roots of other packages use

	// Only for modules.
	consumer *pin.Consumer
	// proxy is set if the module has roots that sync cannot edit. Its own rule then remembers the providers they have used.
	proxy *Root
	// hasHiddenRoots is set if a macro or a comprehension may declare roots of the module, whose states are unknown.
	hasHiddenRoots bool
}

// IsValid reports whether d is a module that was read without errors. It may be nil.
func (d *Dir) IsValid() bool { return d != nil && d.Directory.IsValid() }

// HasProxy reports whether the module has roots that sync cannot edit.
func (d *Dir) HasProxy() bool { return d.proxy != nil }

func (d *Dir) hasEnvironments() bool {
	return slices.ContainsFunc(d.roots, func(r *Root) bool {
		_, isMarked := environment.MarkOf(r.Rule)
		return r.Module == d && (isMarked || r.Environment != nil)
	})
}

// Root is a tf_root_module.
type Root struct {
	pkg      *Dir
	name     string
	Rule     *rule.Rule // nil for a new one
	Module   *Dir       // nil if its module is not one that sync manages
	Consumer *pin.Consumer

	Environment *environment.Environment // set if a directive describes it
	replaces    *rule.Rule               // of a new environment: the default root, whose state it may take over
	isFormer    bool                     // no directive describes it any more
	isReplaced  bool
	evaluated   *deployment.Evaluated

	asFound     inventory.Root
	match       inventory.Match
	restored    pin.Lists             // see restoredLists
	isNew       bool                  // a record of the earlier roots shows that it continues none of them
	kept        []environment.Setting // the values that it has had before it moved
	isWithdrawn bool                  // its rule stays as it is until the user has acted
	isUnproven  bool                  // see unprovenSyntax
	call        *build.Rule           // its rule once it is generated; nil if that stays as it is

	isUnrecorded bool // see pin.Lists

	after   []string // inferred labels; nil leaves the attribute alone
	viewers []string // packages that have to be added to its visibility
}

func (r *Root) standsBesideEnvironments() bool {
	return r.Module == r.pkg && environment.IsDefaultRoot(r.Rule) && r.pkg.hasEnvironments()
}

// isLeftOver reports whether a root's rule only waits to be deleted: its environment is gone, or environments have replaced it. The
// inventory treats it as gone, or it would hide a rename.
func (r *Root) isLeftOver() bool { return r.isFormer || r.standsBesideEnvironments() }

// Label returns //package:name.
func (r *Root) Label() string { return r.pkg.Label(r.name) }

// IsEditable reports whether sync may change an attribute of the root's rule.
func (r *Root) IsEditable(attribute string) bool {
	return r.pkg.IsWritable && (r.Rule == nil || !buildtree.IsKept(r.Rule, attribute))
}

// IsUndeclared reports whether a root's rule says nothing about its values or its state.
func (r *Root) IsUndeclared() bool {
	isSet := func(name string) bool { return r.Rule.Attr(name) != nil }
	return r.Rule == nil || !r.Rule.ShouldKeep() && !slices.ContainsFunc(append([]string{"backend", "env"}, environmentAttributes...), isSet)
}

// environmentAttributes are those that a directive can set.
var environmentAttributes = []string{"backend_config", backendFiles, "tfvars", varFiles, "workspace"}

// Attributes of a root that name files with values.
const (
	varFiles     = "var_files"
	backendFiles = "backend_files"
)
