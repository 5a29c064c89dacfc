package tgunits

import (
	"maps"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// The path of an include is nearly always computed. So a unit with one may get any file above it, and any that is above no unit, as those
// in _envcommon are.

// included is what Terragrunt files add to the source of a unit.
type included struct {
	declarations []terragrunt.Declaration
	copied       []string // the fragments that they generate files from
	hasSource    bool     // one of them may supply the source
}

// sharedFile is one that adds something, and may be included by the units at or below a directory.
type sharedFile struct {
	included
	reach string
}

type sharedFiles struct {
	all      []sharedFile
	declared []provider.Address // by any file
}

func findShared(t *buildtree.Tree) (shared sharedFiles) {
	for _, name := range slices.Sorted(maps.Keys(t.TerragruntFiles)) {
		file, d := t.TerragruntFiles[name], t.Dirs[path.Dir(name)]
		if d.IsBehindSubmodule { // other checkouts may lack it
			continue
		}
		adds := included{declarations: declarationsOf(t, file), copied: file.Copied, hasSource: file.Source.Line > 0}
		shared.addDeclared(adds.declarations, t.Tool)
		isOnlyUnit := filekind.IsUnitFile(name) && (file.HasInclude || !hasUnitsBelow(d))
		if isOnlyUnit || !adds.hasSource && len(adds.declarations)+len(adds.copied) == 0 {
			continue
		}
		reach := "."
		if d.HasTerragruntFile() || hasUnitsBelow(d) {
			reach = d.Path
		}
		shared.all = append(shared.all, sharedFile{adds, reach})
	}
	return shared
}

func (s *sharedFiles) addDeclared(declarations []terragrunt.Declaration, tool provider.Tool) {
	for _, declaration := range declarations {
		s.declared = xslices.AppendNew(s.declared, provider.ValidAddresses(declaration.Sources, tool)...)
	}
}

// declarationsOf returns the required_providers that a file generates, from its own text or from a fragment.
func declarationsOf(t *buildtree.Tree, file buildtree.TerragruntFile) (all []terragrunt.Declaration) {
	if file.Declared != nil {
		all = append(all, *file.Declared)
	}
	for _, name := range file.Copied {
		if declaration := terragrunt.FindDeclaration(name, fsutil.Load(t.Abs(name))); declaration != nil {
			all = append(all, *declaration)
		}
	}
	return all
}

// includedBy returns what the file of a unit adds by itself, and through its includes.
func (s sharedFiles) includedBy(t *buildtree.Tree, d *buildtree.Directory, file buildtree.TerragruntFile) included {
	all := included{declarations: declarationsOf(t, file), copied: slices.Clone(file.Copied)}
	for _, other := range s.all {
		if _, isReached := buildtree.Below(other.reach, d.Path); isReached && file.HasInclude {
			all.declarations = append(all.declarations, other.declarations...)
			all.copied = append(all.copied, other.copied...)
			all.hasSource = all.hasSource || other.hasSource
		}
	}
	return all
}
