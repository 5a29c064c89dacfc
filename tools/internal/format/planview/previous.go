package planview

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"io/fs"
	"slices"
)

// AddPrevious adds the outputs that terraform_remote_state had at the last apply, and that may have been sensitive: those with one of
// the given names, and those that the plan no longer reads, since no upstream root tells what they were. Resources still have these
// values, without a mark. Only the plan's file has them, unless it is encrypted.
func (s *Secrets) AddPrevious(planFile []byte, sensitive []string) {
	archive, err := zip.NewReader(bytes.NewReader(planFile), int64(len(planFile)))
	if err != nil {
		return
	}
	current := remoteOutputs(archive, "tfstate")
	for _, old := range remoteOutputs(archive, "tfstate-prev") {
		if slices.Contains(sensitive, old.name) || !slices.ContainsFunc(current, old.livesOnIn) {
			s.AddJSON([]byte(old.value))
		}
	}
}

// remoteOutput is an output that terraform_remote_state has read.
type remoteOutput struct {
	location    string // of its state. A data source can be renamed, or pointed elsewhere
	name, value string
}

func (o remoteOutput) livesOnIn(other remoteOutput) bool {
	return o.name == other.name && (o.location == other.location || o.value == other.value)
}

type remoteState struct {
	Backend, Workspace, Config json.RawMessage
	Outputs                    struct{ Value map[string]json.RawMessage }
}

// remoteOutputs reads one of the states in a plan's file.
func remoteOutputs(archive fs.FS, stateFile string) (all []remoteOutput) {
	var state struct {
		Resources []struct {
			Type      string
			Instances json.RawMessage
		}
	}
	if text, err := fs.ReadFile(archive, stateFile); err != nil || json.Unmarshal(text, &state) != nil {
		return nil
	}
	for _, resource := range state.Resources {
		var instances []struct{ Attributes remoteState }
		if resource.Type != "terraform_remote_state" || json.Unmarshal(resource.Instances, &instances) != nil {
			continue
		}
		for _, instance := range instances {
			read := instance.Attributes
			location := compact([]any{read.Backend, read.Workspace, read.Config})
			for name, value := range read.Outputs.Value {
				all = append(all, remoteOutput{location: location, name: name, value: compact(value)})
			}
		}
	}
	return all
}

func compact(value any) string {
	text, _ := json.Marshal(value) // it came from JSON
	return string(text)
}
