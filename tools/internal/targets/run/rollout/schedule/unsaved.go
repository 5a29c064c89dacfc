package schedule

import (
	"encoding/json"
	"strings"
)

// Unsaved is a state that a root's backend did not store.
type Unsaved struct {
	Label   string
	File    string // relative to the workspace; empty if terraform could only print the state
	Printed []byte // nil if the log does not have it in one piece
	Name    string // for the file of Printed, relative to the workspace; empty for a root target, whose label gives it
}

func (r *Rollout) reportUnsaved(state Unsaved) {
	if r.OnUnsaved != nil {
		r.OnUnsaved(state)
	}
}

// printedState returns the last state that begins a line of a log.
func printedState(log string) (state []byte) {
	offset := 0
	for line := range strings.Lines(log) {
		var text json.RawMessage
		var header struct{ Lineage string }
		isJSON := strings.HasPrefix(line, "{") && json.NewDecoder(strings.NewReader(log[offset:])).Decode(&text) == nil
		if isJSON && json.Unmarshal(text, &header) == nil && header.Lineage != "" {
			state = text
		}
		offset += len(line)
	}
	return state
}
