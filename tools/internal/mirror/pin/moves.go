package pin

import (
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/dirmove"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/wantedby"
)

// Renames has the present name of each renamed rule, by its former name.
type Renames map[string]string

// FindRenames pairs the rules of a package that are gone with new ones, where each has no other partner with as similar a name.
func FindRenames(gone, added []string) Renames {
	renames := Renames{}
	for _, old := range gone {
		if now := mostSimilar(old, added); now != "" && mostSimilar(now, gone) == old {
			renames[old] = now
		}
	}
	return renames
}

// mostSimilar returns the one of others that shares the longest beginning and end with name, or "" if several do.
func mostSimilar(name string, others []string) (found string) {
	best := -1
	for _, other := range others {
		switch shared := dirmove.SharedEnds(name, other); {
		case shared > best:
			best = shared
			found = other
		case shared == best:
			found = ""
		}
	}
	return found
}

// NamesResemble reports whether one name looks like a variant of another, as prod does of production. Three quarters of the shorter one
// must begin or end the other.
func NamesResemble(a, b string) bool { return 4*dirmove.SharedEnds(a, b) >= 3*min(len(a), len(b)) }

// Directories returns those that mirror_json names, each with a text that has its files and what they require. The text of one that
// only holds pins is empty.
func (f Files) Directories() map[string]string {
	lines := map[string][]string{}
	for _, item := range f.MirrorJSON.Items {
		source := parseItem(item, f.Tool).Source
		for _, reason := range item.WantedBy {
			switch reason.Kind {
			case wantedby.Pin:
				dir := DirectoryOf(reason.Place)
				lines[dir] = slices.Clip(lines[dir])
			case wantedby.Required:
				dir := f.directoryOf(reason)
				lines[dir] = append(lines[dir], strings.Join([]string{path.Base(reason.Place), reason.Detail, source}, " "))
			case wantedby.State:
			}
		}
	}
	dirs := map[string]string{}
	for dir := range lines {
		slices.Sort(lines[dir])
		dirs[dir] = strings.Join(slices.Compact(lines[dir]), "\n")
	}
	return dirs
}

// DirectoriesAfter is Directories once mirror_json has gathered the targets.
func (f Files) DirectoriesAfter(targets []*Target) map[string]string {
	var configs []*config.Directory
	for _, t := range filter(targets, (*Target).isGathered) {
		configs = append(configs, t.Config)
	}
	f.MirrorJSON = mirrorjson.File{Items: mirrorjson.Required(config.Merge(configs, f.Tool))}
	return f.Directories()
}

// Package returns the name of a directory's package.
func Package(dir string) string {
	if dir == "." {
		return ""
	}
	return dir
}

// DirectoryOf returns the directory of a label's package, or a directory itself.
func DirectoryOf(holder string) string {
	label, isLabel := strings.CutPrefix(holder, "//")
	if !isLabel {
		return holder
	}
	pkg, _, _ := strings.Cut(label, ":")
	return path.Clean(pkg)
}

// PackageOf returns a label up to and with its colon.
func PackageOf(label string) string { return label[:strings.LastIndex(label, ":")+1] }

// presentHolder returns the present form of a label or a directory.
func presentHolder(moves dirmove.Moves, old string) string {
	now, isMoved := moves[DirectoryOf(old)]
	switch {
	case !isMoved:
		return old
	case strings.HasPrefix(old, "//"):
		return "//" + Package(now) + ":" + strings.TrimPrefix(old, PackageOf(old))
	}
	return now
}
