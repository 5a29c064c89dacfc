package target

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// SourcePath returns where a runfiles path is in the checkout. It is empty for another repository.
func (t *Root) SourcePath(name string) string {
	if repository, rest, _ := strings.Cut(name, "/"); repository == MainRepository {
		return filepath.Join(t.Checkout, rest)
	}
	return ""
}

// moduleFiles returns the paths of the declared files in the root module's directory, by base name.
func (t *Root) moduleFiles() map[string]string {
	files := map[string]string{}
	for name, file := range t.Contents.Files {
		if path.Dir(name) == t.Module {
			files[path.Base(name)] = file
		}
	}
	return files
}

// Omits reports whether terraform would load a file that the target does not declare.
func (t *Root) Omits(name string) bool {
	switch dir, base := path.Dir(name), path.Base(name); {
	case t.Contents.Files[name] != "":
		return false
	case filekind.IsConfiguration(base, t.Tool):
		return slices.Contains(t.Directories, dir)
	default:
		return filekind.IsAutoLoaded(base) && dir == t.Module
	}
}

// Includes reports whether a directory is in a directory of data, or below a module and in the same package.
func (t *Root) Includes(name string) bool {
	for ; name != path.Dir(name); name = path.Dir(name) {
		if t.Contents.Files[name] != "" || slices.Contains(t.Directories, name) {
			return true
		}
		if dir := t.SourcePath(name); dir == "" || fsutil.BuildFile(dir) != "" {
			return false
		}
	}
	return false
}

// AutoLoadedFiles returns the target's variable files under names that terraform loads by itself, in the same order.
func (t *Root) AutoLoadedFiles() map[string]string {
	files := map[string]string{}
	for i, file := range t.VarPaths {
		name := fmt.Sprintf("%s%d.auto.tfvars", filekind.GeneratedPrefix, 100+i)
		if i == len(t.VarFiles) {
			name = filekind.GeneratedPrefix + "values.auto.tfvars"
		}
		if strings.HasSuffix(file, ".json") {
			name += ".json"
		}
		files[name] = file
	}
	return files
}
