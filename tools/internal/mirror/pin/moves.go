package pin

import (
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/wantedby"
)

// Moves has the present path of each directory that has been moved, by its former path. Pins move with it.
type Moves map[string]string

// FindMoves pairs directories that are gone with new ones, where each has no other partner with as similar a path. Content
// cannot tell: the environments of one service often have identical files.
func FindMoves(gone, added []string) Moves {
	moves := Moves{}
	for _, old := range gone {
		if now := mostSimilar(old, added); now != "" && mostSimilar(now, gone) == old {
			moves[old] = now
		}
	}
	return moves
}

// mostSimilar returns the path that shares the longest beginning and end with name, or "" if several do.
func mostSimilar(name string, paths []string) (found string) {
	best := -1
	for _, other := range paths {
		switch shared := sharedEnds(name, other); {
		case shared > best:
			best = shared
			found = other
		case shared == best:
			found = ""
		}
	}
	return found
}

func sharedEnds(a, b string) int {
	shorter := min(len(a), len(b))
	var prefix, suffix int
	for prefix < shorter && a[prefix] == b[prefix] {
		prefix++
	}
	for prefix+suffix < shorter && a[len(a)-1-suffix] == b[len(b)-1-suffix] {
		suffix++
	}
	return prefix + suffix
}

// Directories returns those of the targets' configurations and BUILD files.
func Directories(targets []*Target) []string {
	dirs := map[string]bool{}
	for _, t := range targets {
		if t.Dir != "" {
			dirs[t.Dir] = true
		}
		if t.Label != "" {
			dirs[holderDirectory(t.Label)] = true
		}
	}
	return slices.Sorted(maps.Keys(dirs))
}

// Directories returns those that mirror_json names.
func (f Files) Directories() map[string]bool {
	dirs := map[string]bool{}
	for _, item := range f.MirrorJSON.Select(func(item mirrorjson.Item) bool { return !item.IsRetained() }) {
		for _, who := range item.WantedBy {
			if who.Kind == wantedby.Pin {
				dirs[holderDirectory(who.Place)] = true
			} else {
				dirs[f.directoryOf(who)] = true
			}
		}
	}
	return dirs
}

// Package returns the name of a directory's package.
func Package(dir string) string {
	if dir == "." {
		return ""
	}
	return dir
}

// holderDirectory returns the package of a label, or a directory itself.
func holderDirectory(holder string) string {
	label, isLabel := strings.CutPrefix(holder, "//")
	if !isLabel {
		return holder
	}
	pkg, _, _ := strings.Cut(label, ":")
	return path.Clean(pkg)
}

// holder returns the present form of a label or a directory.
func (m Moves) holder(old string) string {
	now, isMoved := m[holderDirectory(old)]
	switch {
	case !isMoved:
		return old
	case strings.HasPrefix(old, "//"):
		return "//" + Package(now) + old[len(packageOf(old))-1:]
	}
	return now
}
