package buildtree

import (
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// A fragment is a configuration file that is only loaded in other directories: Terragrunt copies it there, or they link to it. A directory
// with nothing else is no module. It would fail to load, or require hashicorp/NAME for a provider whose source its users declare.

// TerragruntFile is the file of a unit, or one that units may include.
type TerragruntFile struct {
	terragrunt.Literals
	Err    error    // it cannot be parsed
	Copied []string // the fragments that it generates files from
}

// readTerragruntFiles returns them by path, or none for a workspace without Terragrunt.
func readTerragruntFiles(t *Tree) map[string]TerragruntFile {
	usesTerragrunt := func(d *Directory) bool { return d.HasTerragruntFile() || slices.Contains(d.Files, filekind.StackFile) }
	if !slices.ContainsFunc(t.All, usesTerragrunt) {
		return nil
	}
	byName := map[string][]string{} // the configuration files
	for _, d := range t.All {
		for _, name := range d.Configuration {
			byName[name] = append(byName[name], path.Join(d.Path, name))
		}
	}
	files := map[string]TerragruntFile{}
	for _, d := range t.All {
		for _, name := range d.Files {
			if d.IsFixture() || !filekind.MayBeIncluded(name) {
				continue
			}
			var f TerragruntFile
			f.Literals, f.Err = terragrunt.ReadLiterals(t.Abs(path.Join(d.Path, name)), t.Top, t.Staged)
			for _, end := range f.Copies {
				f.Copied = append(f.Copied, endingWith(byName[path.Base(end)], end, d)...)
			}
			files[path.Join(d.Path, name)] = f
		}
	}
	return files
}

// endingWith returns the files whose paths have an end. A name alone is looked for as by find_in_parent_folders.
func endingWith(files []string, end string, from *Directory) []string {
	return slices.DeleteFunc(slices.Clone(files), func(file string) bool {
		if !strings.Contains(end, "/") {
			_, isAbove := Below(path.Dir(file), from.Path)
			return !isAbove
		}
		return !strings.HasSuffix("/"+file, "/"+end)
	})
}

// findFragments returns the directories that have only fragments.
func findFragments(t *Tree) map[*Directory]bool {
	isCopied := map[string]bool{}
	for _, f := range t.TerragruntFiles {
		for _, file := range f.Copied {
			isCopied[file] = true
		}
	}
	linkers := findLinkers(t)
	fragments := map[*Directory]bool{}
	for _, d := range t.All {
		if len(d.Configuration) == 0 || d.isDeclaredModule() {
			continue
		}
		var users []*Directory
		hasOwnFile := false
		for _, name := range d.Configuration {
			if file := path.Join(d.Path, name); !isCopied[file] {
				users = append(users, linkers[file]...)
				hasOwnFile = hasOwnFile || len(linkers[file]) == 0
			}
		}
		fragments[d] = !hasOwnFile && (len(users) == 0 || needsOthers(t, d, users))
	}
	return fragments
}

// isDeclaredModule reports whether a rule, a directive or a lock file says that a directory is loaded by itself.
func (d *Directory) isDeclaredModule() bool {
	return len(d.RulesOf(ModuleKind)) > 0 || MatchesAny(d.Settings().roots, d.Path) || slices.Contains(d.Files, DependencyLock)
}

// findLinkers returns the other directories that link to each configuration file.
func findLinkers(t *Tree) map[string][]*Directory {
	linkers := map[string][]*Directory{}
	for _, d := range t.All {
		for _, name := range d.Configuration {
			if link := path.Join(d.Path, name); t.IsLink(link) {
				if target := t.Real(link); path.Dir(target) != d.Path {
					linkers[target] = append(linkers[target], d)
				}
			}
		}
	}
	return linkers
}

// LinkedConfiguration returns the configuration files to which another directory links.
func (t *Tree) LinkedConfiguration() map[string]bool {
	return xslices.Set(slices.Collect(maps.Keys(findLinkers(t))))
}

// needsOthers reports whether the files of a directory make sense only in the directories that link to them. Otherwise it may be a root
// itself, as when prod links to all files of dev.
func needsOthers(t *Tree, d *Directory, linkers []*Directory) bool {
	o := config.Options{Tool: t.Tool, Base: t.Top, Install: config.InstallNothing}
	jobs := []config.Job{{Dir: t.Abs(d.Path), Options: o}}
	isListed := map[*Directory]bool{}
	for _, linker := range linkers {
		if !isListed[linker] {
			isListed[linker] = true
			jobs = append(jobs, config.Job{Dir: t.Abs(linker.Path), Options: o})
		}
	}
	read := config.ReadAll(jobs)
	own, others := read[0], read[1:]
	if len(own.Errors) > 0 { // an error that the linkers have too is a mistake in the file, and must not hide a root
		return slices.ContainsFunc(others, func(other *config.Directory) bool { return len(other.Errors) == 0 })
	}
	isRequiredThere := func(a provider.Address) bool {
		return slices.ContainsFunc(others, func(other *config.Directory) bool { return len(other.Wants[a]) > 0 || len(other.Errors) > 0 })
	}
	return xslices.Any(maps.Keys(own.Constraints), func(a provider.Address) bool { return !isRequiredThere(a) })
}
