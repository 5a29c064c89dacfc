package deployment

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// StateFile is a local state of a root.
type StateFile struct {
	Label string
	Path  string // relative to the workspace, if it is inside
}

// Copied is two local states of which one is a copy of the other, as after `cp -R`. Destroying or changing either root would destroy
// the resources of the other.
type Copied [2]StateFile

// String returns a warning.
func (c Copied) String() string {
	return fmt.Sprintf("%s of %s and %s of %s are copies of one state, so each root would destroy the resources of the other. Delete the "+
		"file that is the copy. If you are splitting the state, remove each resource from one of them with `state rm`",
		c[0].Path, c[0].Label, c[1].Path, c[1].Label)
}

// StateFiles returns the files in which roots may have their local states.
func (e *Evaluator) StateFiles(all []*Evaluated) (files []StateFile) {
	for _, root := range all {
		if root.State.Type != tfcli.Local || !root.State.Address.IsKnown() {
			continue
		}
		files = append(files, StateFile{root.Label, root.State.Address.Location})
		if isFixed := root.Workspace != "" || len(root.BackendFiles)+len(root.BackendConfig) > 0; isFixed {
			continue
		}
		backend := root.State.Backend().In(filepath.Join(e.checkout, bazellabel.Package(root.Label)))
		for _, workspace := range fsutil.Names(backend.Config.Text("workspace_dir")) { // the user may select any
			files = append(files, StateFile{root.Label, fsutil.Relative(e.checkout, backend.StateFile(workspace))})
		}
	}
	return files
}

// FindCopied returns the states of different roots that have one lineage and a resource in common. The halves of a state that was
// split have only the lineage.
func FindCopied(checkout string, files []StateFile) (copied []Copied) {
	type read struct {
		StateFile
		realPath string
		state    tfcli.State
	}
	byLineage := map[string][]read{}
	for _, file := range files {
		realPath := fsutil.RealPath(fsutil.Absolute(checkout, filepath.FromSlash(file.Path)))
		state := tfcli.ReadState(realPath)
		if state.Lineage == "" {
			continue
		}
		own := read{file, realPath, state}
		for _, other := range byLineage[state.Lineage] {
			if other.Label != file.Label && other.realPath != realPath && Overlap(state, other.state) {
				copied = append(copied, Copied{other.StateFile, file})
			}
		}
		byLineage[state.Lineage] = append(byLineage[state.Lineage], own)
	}
	return copied
}

// Overlap reports whether two states manage one object.
func Overlap(a, b tfcli.State) bool {
	objects := objectsOf(a)
	return slices.ContainsFunc(slices.Collect(maps.Keys(objectsOf(b))), func(object string) bool { return objects[object] })
}

// objectsOf identifies the managed objects of a state, whatever their names. An encrypted state shows only whether it is an exact copy.
func objectsOf(state tfcli.State) map[string]bool {
	if state.Encrypted != "" {
		return map[string]bool{state.Encrypted: true}
	}
	objects := map[string]bool{}
	for _, resource := range state.Resources {
		var instances []struct{ Attributes map[string]any }
		if resource.Mode != "managed" || json.Unmarshal(resource.Instances, &instances) != nil {
			continue
		}
		for _, instance := range instances {
			identity := instance.Attributes["id"]
			if identity == nil {
				identity = instance.Attributes
			}
			objects[fmt.Sprint(resource.Type, " ", identity)] = true
		}
	}
	return objects
}
