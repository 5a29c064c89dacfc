package compat

import (
	"encoding/json"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
)

// StaysStaged reports whether KeepStaged has been called.
func StaysStaged(store target.Store) bool { return fsutil.Exists(store.Binding("staged")) }

// KeepStaged notes that the state depends on the staged tree.
func KeepStaged(store target.Store) error { return fsutil.Save(store.Binding("staged"), "") }

// ForgetStaged undoes KeepStaged.
func ForgetStaged(store target.Store) error { return os.RemoveAll(store.Binding("staged")) }

// WasStaged reports whether the root has ever been staged in this checkout.
func WasStaged(t *target.Root) bool {
	return fsutil.Exists(t.Store.Staged(path.Join(t.Module, stage.LockFile)))
}

// NeedsTree reports whether running in place could replace resources of a state. wasLastRunStaged says that the last run for
// this state was staged in this checkout.
func NeedsTree(t *target.Root, state tfcli.State, wasLastRunStaged bool) bool {
	if refersToTree(t, state) {
		return true
	}
	return wasLastRunStaged && dependsOnTree(t, state)
}

// refersToTree reports whether the state has a path of the staged tree.
func refersToTree(t *target.Root, state tfcli.State) bool {
	staged := t.Show(t.Store.Staged(".")) + "/"
	needles := []string{staged, strings.ReplaceAll(staged, "/", `\\`), "../" + target.MainRepository + "/"}
	if t.Module == target.MainRepository { // basename(abspath(path.root))
		needles = append(needles, `"`+target.MainRepository)
	}
	return state.Holds(needles...)
}

// dependsOnTree reports whether resources may depend on a file that was written in the tree, or on a value that is
// derived from the tree's absolute path.
func dependsOnTree(t *target.Root, state tfcli.State) bool {
	if len(state.Resources) == 0 {
		return false
	}
	var configuration strings.Builder
	var endings []string // of the quoted paths of written files
	listed := workdir.Listed(t.Store)
	for _, name := range fsutil.ListFiles(t.Store.Staged(".")) {
		switch base := path.Base(name); {
		case filekind.IsConfiguration(base, t.Tool):
			configuration.WriteString(fsutil.Load(t.Store.Staged(name)))
		case listed[name], base == stage.LockFile, sameFile(t.Store.Staged(name), t.SourcePath(name)):
		default:
			quoted, _ := json.Marshal(base)
			endings = append(endings, string(quoted), "/"+string(quoted[1:]))
		}
	}
	text := configuration.String()
	hidesPath := strings.Count(text, "abspath(") > strings.Count(text, "basename(abspath(") && !state.Holds(filepath.ToSlash(t.Source))
	namesFile := slices.ContainsFunc(endings, func(ending string) bool { return strings.Contains(text, ending) })
	return hidesPath || namesFile || state.Holds(endings...)
}

func sameFile(a, b string) bool { return fsutil.Exists(b) && fsutil.Load(a) == fsutil.Load(b) }
