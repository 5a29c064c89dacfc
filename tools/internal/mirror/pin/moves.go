package pin

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/wantedby"
	"rules_tf_mirror/tools/internal/model/deployment"
)

// Moves has the present label of each moved root, and the present path of each moved directory, by the former one.
type Moves map[string]string

// Present returns what a label or a directory is called now.
func (m Moves) Present(old string) string {
	if now, isMoved := m[old]; isMoved {
		return now
	}
	if dir, isMoved := m[DirectoryOf(old)]; isMoved { // old is a label
		return deployment.Label(dir, deployment.Name(old))
	}
	return old
}

// Former returns the path that a directory had. That is dir itself unless it has moved.
func (m Moves) Former(dir string) string {
	for _, old := range slices.Sorted(maps.Keys(m)) {
		if m[old] == dir {
			return old
		}
	}
	return dir
}

// DirectoryOf returns the directory of a label's package, or a directory itself.
func DirectoryOf(holder string) string {
	if !strings.HasPrefix(holder, "//") {
		return holder
	}
	return deployment.Package(holder)
}

// packageOf returns a label up to and with its colon.
func packageOf(label string) string { return deployment.Label(deployment.Package(label), "") }

// CheckMoves fails if a directory that is gone has a pin in mirror_json, and a new directory without a rule takes another version. No
// inventory knows such directories, so only the user can tell whether the one has become the other.
func (p *Plan) CheckMoves() error {
	isPresent, isKnown := map[string]bool{}, map[string]bool{}
	for _, t := range p.Targets {
		isPresent[t.Dir] = true
	}
	for at := range p.Now.mentions {
		isKnown[at.holder] = true
	}
	for at := range p.Now.pins {
		isKnown[at.holder] = true
	}
	isNew := func(t *Target) bool {
		return !t.IsRoot && t.Gathered && !t.Listed && !isKnown[t.Dir] && !isKnown[t.LockDir()]
	}
	for _, item := range p.Now.MirrorJSON.Items {
		pinned := parseItem(item, p.Now.Tool)
		for _, reason := range item.WantedBy {
			old := p.Now.Moves.Present(reason.Place)
			if reason.Kind != wantedby.Pin || strings.HasPrefix(old, "//") || isPresent[old] || p.Absent[LockDirOf(old)] {
				continue
			}
			for _, t := range filter(p.Targets, isNew) {
				use := p.Versions[t].Find(pinned.Source, reason.Detail)
				if use.Version != "" && use.origin != LockFile && use.Allows(pinned.Constraint) && use.Version != pinned.Constraint {
					return fmt.Errorf("%s is gone, and had %s %s. %s is new, and would get %s.\nIf it has moved there, add --moved=%[1]s=%[4]s. "+
						"Otherwise delete `pin of %[1]s` from %[6]s", old, Short(pinned.Source, p.Now.Tool), pinned.Constraint, t.Dir, use.Version,
						path.Join(p.Now.MirrorDir, path.Base(p.Manifest.MirrorJSON)))
				}
			}
		}
	}
	return nil
}
