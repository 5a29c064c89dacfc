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

// RootsOf implements modinstall.RootsFunc. The inventory knows the other packages that have roots of the directory.
func RootsOf(workspace, dir string) map[string]pin.Lists {
	roots, packages := map[string]pin.Lists{}, map[string]bool{dir: true}
	recorded, _, _ := inventory.Read(workspace) // sync and the roots report a damaged file
	for _, e := range recorded.Roots {
		if e.Module == dir {
			roots[e.Label], packages[bazellabel.Package(e.Label)] = pin.Lists{}, true
		}
	}
	for pkg := range packages {
		for _, root := range deployment.OfPackage(workspace, pkg) {
			if root.Module == dir {
				roots[root.Label] = pin.Lists{Providers: root.Providers, Modules: root.RemoteModules}
			}
		}
	}
	return roots
}
