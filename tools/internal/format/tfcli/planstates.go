package tfcli

import (
	"archive/zip"
	"encoding/json"
	"io/fs"
)

// ReadPlanStates returns the resources that a plan file has from before and after its refresh. It fails for an encrypted plan.
func ReadPlanStates(file string) (both State, err error) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return both, err
	}
	defer archive.Close()
	for _, name := range []string{"tfstate-prev", "tfstate"} {
		text, err := fs.ReadFile(archive, name)
		if err != nil {
			return both, err
		}
		var state State
		if err := json.Unmarshal(text, &state); err != nil {
			return both, err
		}
		both.Resources = append(both.Resources, state.Resources...)
	}
	return both, nil
}

// PlanStateSize returns the bytes of the state that a plan file was made from. It is zero for an encrypted plan.
func PlanStateSize(file string) int64 {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return 0
	}
	defer archive.Close()
	info, err := fs.Stat(archive, "tfstate-prev")
	if err != nil {
		return 0
	}
	return info.Size()
}
