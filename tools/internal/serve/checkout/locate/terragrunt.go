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

// CacheDir is terragrunt.CacheDir.
const CacheDir = terragrunt.CacheDir

// Hash is terragrunt.Hash.
func Hash(text string) string { return terragrunt.Hash(text) }

func isHash(name string) bool {
	sum, err := base64.RawURLEncoding.Strict().DecodeString(name)
	return err == nil && len(sum) == sha1.Size
}

// IsNumbered reports whether the directory is named like the temporary one in which Terragrunt reads the outputs of a dependency.
func (p Place) IsNumbered() bool {
	return p.Copy == "" && strings.Trim(filepath.Base(p.Dir), "0123456789") == ""
}

// OutputsOf returns the unit whose outputs Terragrunt reads in a numbered directory. It is empty outside the default download directory.
func (p Place) OutputsOf() string {
	if downloads := filepath.Dir(p.Dir); p.IsNumbered() && filepath.Base(downloads) == CacheDir {
		return filepath.Dir(downloads)
	}
	return ""
}

// copyOf returns the top of the copy that a directory is in.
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

// unitOf returns the unit of a copy. The hash comes before the place, since several units may share one .terragrunt-cache.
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

// linksOf returns the directories of a path that are reached through a symbolic link, by their real paths.
func linksOf(pwd string) map[string]string {
	links := map[string]string{}
	for dir := filepath.Clean(pwd); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if real := fsutil.RealPath(dir); real != dir {
			links[real] = dir
		}
	}
	return links
}

// spellings returns the paths that Terragrunt may have hashed for a real directory.
func spellings(dir string, links map[string]string) []string {
	all := []string{dir}
	for real, spelled := range links {
		if fsutil.IsWithin(real, dir) {
			all = append(all, filepath.Join(spelled, fsutil.Relative(real, dir)))
		}
	}
	return all
}

// search returns the unit of a checkout that matches. Terragrunt runs several commands in each unit, and each would walk the whole
// repository, so the units of the last walk are tried first. Only one path has the hash, so an outdated list cannot give a wrong answer.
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

func isStillUnit(dir string) bool {
	entries, _ := os.ReadDir(dir)
	return slices.ContainsFunc(entries, isUnitFile) && fsutil.RealPath(dir) == dir
}

func isUnitFile(entry fs.DirEntry) bool { return !entry.IsDir() && filekind.IsUnitFile(entry.Name()) }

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
