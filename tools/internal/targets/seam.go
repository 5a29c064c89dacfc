package targets

import (
	"context"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/sync/buildgen"
	"rules_tf_mirror/tools/internal/targets/sync/rootset"
)

// Seam implements buildfiles.Targets.
type Seam struct{}

// Open returns the rules of a workspace.
func (Seam) Open(ctx context.Context, files *buildfiles.Workspace) (buildfiles.Rules, error) {
	return buildgen.Open(ctx, files)
}

// ParseLists returns what the rules list in the text of a BUILD file.
func (Seam) ParseLists(dir string, text []byte) map[string]pin.Lists {
	return rootset.ParseLists(dir, text)
}

// AddRecorded completes the lists of a revision with those of the roots that are gone or have another name now.
func (Seam) AddRecorded(lists map[string]pin.Lists, text []byte, moves pin.Moves) {
	earlier := inventory.OfText(text)
	if earlier == nil {
		return
	}
	for _, e := range earlier.Roots {
		label := moves.Present(e.Label)
		if _, hasRule := lists[label]; hasRule {
			continue
		}
		// A bot may have committed the rule without the inventory.
		if rule := lists[bazellabel.Of(pin.DirectoryOf(label), bazellabel.Name(e.Label))]; rule.IsRoot && rule.HasVersions() {
			lists[label] = rule
		} else if e.HasPins() {
			lists[label] = pin.Lists{IsRoot: true, Present: true, Providers: e.Providers, Modules: e.Modules}
		}
	}
}

// RootsOf implements served.RootsFunc. The inventory knows the roots in other packages; the BUILD file is more recent.
func RootsOf(workspace, dir string) map[string]pin.Lists {
	roots := map[string]pin.Lists{}
	recorded, _, _ := inventory.Read(workspace) // sync and the roots report a damaged file
	for _, e := range recorded.Roots {
		if e.Module == dir {
			roots[e.Label] = pin.Lists{Providers: e.Providers, Modules: e.Modules}
		}
	}
	for _, root := range deployment.OfPackage(workspace, dir) {
		if root.Module == dir {
			roots[root.Label] = pin.Lists{Providers: root.Providers, Modules: root.RemoteModules}
		}
	}
	return roots
}
