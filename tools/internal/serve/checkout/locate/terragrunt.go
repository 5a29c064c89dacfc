package locate

import (
	"context"
	"crypto/sha1"
	"encoding/base64"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/serve/remember"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// CacheDir is the name of Terragrunt's default download directory, .terragrunt-cache.
const CacheDir = terragrunt.CacheDir

// Hash returns the name that Terragrunt derives from a unit's path, or from a source, for a directory of its cache.
func Hash(text string) string { return terragrunt.Hash(text) }

// isHash reports whether name could be a result of Hash: a SHA-1 in base64 for URLs, without padding.
func isHash(name string) bool {
	sum, err := base64.RawURLEncoding.Strict().DecodeString(name)
	return err == nil && len(sum) == sha1.Size
}

// IsNumbered reports whether the directory is in no copy, and its name has only digits. Terragrunt reads the outputs of a dependency in
// such a temporary directory.
func (p Place) IsNumbered() bool {
	return p.Copy == "" && strings.Trim(filepath.Base(p.Dir), "0123456789") == ""
}

// OutputsOf returns the unit whose outputs Terragrunt reads, if the directory is UNIT/.terragrunt-cache/NUMBER. Otherwise it returns "".
func (p Place) OutputsOf() string {
	if downloads := filepath.Dir(p.Dir); p.IsNumbered() && filepath.Base(downloads) == CacheDir {
		return filepath.Dir(downloads)
	}
	return ""
}

// copyOf returns the top of the innermost copy by Terragrunt that contains dir, or "". That top is two levels below a .terragrunt-cache. Or
// else its name and its parent's both look like hashes, differ from each other, and have at least one capital letter between them. copyOf
// looks only at the path, and not at the disk.
func copyOf(dir string) string {
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		ofUnit := filepath.Dir(dir)
		unit, source := filepath.Base(ofUnit), filepath.Base(dir)
		hasCapitals := strings.ToLower(unit+source) != unit+source                      // unlike most names that people choose
		hasTwoHashes := isHash(unit) && isHash(source) && hasCapitals && unit != source // GitHub Actions checks out into NAME/NAME
		if hasTwoHashes || filepath.Base(filepath.Dir(ofUnit)) == CacheDir {
			return dir
		}
	}
	return ""
}

// unitOf returns the directory of the unit to which the copy at top belongs, or "". That is the directory whose path has the hash in the
// name of top's parent. unitOf tries the directory above the download directory and pwd, and then searches their checkouts and workspace.
// Only then does it assume the directory above a .terragrunt-cache, since several units may share one. In any other download directory, it
// asks Git for the other worktrees, and searches them last. A search that finds the unit saves a list of units in the user's cache.
func unitOf(top, workspace, pwd string) string {
	hash := filepath.Base(filepath.Dir(top))
	downloads := filepath.Dir(filepath.Dir(top))
	above := filepath.Dir(downloads)
	links := linksOf(pwd)
	isUnit := func(dir string) bool {
		return slices.ContainsFunc(spellings(dir, links), func(spelled string) bool { return Hash(spelled) == hash })
	}
	for _, likely := range []string{above, fsutil.RealPath(pwd)} {
		if isUnit(likely) {
			return likely
		}
	}
	for _, checkout := range slices.Compact([]string{CheckoutOf(above, workspace), CheckoutOf(fsutil.RealPath(pwd), workspace), workspace}) {
		if unit := search(checkout, downloads, isUnit); unit != "" {
			return unit
		}
	}
	if filepath.Base(downloads) == CacheDir { // as after the checkout has moved
		return above
	}
	for _, checkout := range otherWorktrees(workspace) { // a shell has been taken there, and no shim passes on the directory
		if unit := search(checkout, downloads, isUnit); unit != "" {
			return unit
		}
	}
	return ""
}

// otherWorktrees returns the other worktrees of a workspace's repository, or none if Git gives no answer.
func otherWorktrees(workspace string) (dirs []string) {
	if workspace == "" {
		return nil
	}
	list, _ := git.Runner{Dir: workspace}.Run(context.Background(), "worktree", "list", "--porcelain")
	for line := range strings.SplitSeq(list, "\n") {
		if dir, found := strings.CutPrefix(line, "worktree "); found && fsutil.RealPath(dir) != workspace {
			dirs = append(dirs, fsutil.RealPath(dir))
		}
	}
	return dirs
}

// linksOf returns the directories at or above pwd that are reached through a symbolic link. The keys are their real paths, and the values
// their paths as pwd spells them.
func linksOf(pwd string) map[string]string {
	links := map[string]string{}
	for dir := filepath.Clean(pwd); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if real := fsutil.RealPath(dir); real != dir {
			links[real] = dir
		}
	}
	return links
}

// spellings returns the paths that Terragrunt may have hashed for the real directory dir: dir itself, and its path through each link of
// linksOf that leads to it.
func spellings(dir string, links map[string]string) []string {
	all := []string{dir}
	for real, spelled := range links {
		if fsutil.IsWithin(real, dir) {
			all = append(all, filepath.Join(spelled, fsutil.Relative(real, dir)))
		}
	}
	return all
}

// search returns the directory of the unit in checkout for which matches is true. It returns "" if there is none, or if checkout is empty.
// Terragrunt runs several commands in each unit, and each would walk the whole repository. So search saves the units of a successful walk
// in the user's cache, and tries them first the next time. Only one path has the hash, so an outdated list cannot give a wrong answer.
func search(checkout, downloads string, matches func(dir string) bool) string {
	if checkout == "" {
		return ""
	}
	note := remember.NoteOf("units", checkout, downloads)
	for dir := range strings.SplitSeq(note.Read(), "\x00") {
		if matches(dir) && fsutil.IsWithin(checkout, dir) && isStillUnit(dir) {
			return dir
		}
	}
	units := unitsIn(checkout, downloads)
	i := slices.IndexFunc(units, matches)
	if i < 0 {
		return ""
	}
	note.Write(strings.Join(units, "\x00"))
	return units[i]
}

// isStillUnit reports whether dir has a unit's configuration file, and its path has no symbolic link.
func isStillUnit(dir string) bool {
	entries, _ := os.ReadDir(dir)
	return slices.ContainsFunc(entries, isUnitFile) && fsutil.RealPath(dir) == dir
}

func isUnitFile(entry fs.DirEntry) bool { return !entry.IsDir() && filekind.IsUnitFile(entry.Name()) }

// unitsIn returns the directories of checkout that have a unit's configuration file. It does not enter downloads, .git, .terraform,
// .terragrunt-cache or node_modules. It follows no symbolic link, and skips what it cannot read.
func unitsIn(checkout, downloads string) (units []string) {
	_ = filepath.WalkDir(checkout, func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil: // an unreadable directory has no unit that runs
		case isUnitFile(entry):
			units = append(units, filepath.Dir(file))
		case entry.IsDir():
			if file == downloads || slices.Contains([]string{".git", ".terraform", CacheDir, "node_modules"}, entry.Name()) {
				return fs.SkipDir
			}
		}
		return nil
	})
	return units
}
