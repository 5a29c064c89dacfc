package planview

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"io/fs"
	"regexp"
	"slices"
	"strings"
)

// AddPrevious adds the values that terraform_remote_state had for some outputs at the last apply. After a rotation, the upstream root no
// longer has them, and its dependents still use them. Only the plan's file tells, unless it is encrypted.
func (s *Secrets) AddPrevious(planFile []byte, outputs []string) {
	archive, err := zip.NewReader(bytes.NewReader(planFile), int64(len(planFile)))
	if err != nil || len(outputs) == 0 {
		return
	}
	var state struct {
		Resources []struct {
			Type      string
			Instances json.RawMessage
		}
	}
	if text, err := fs.ReadFile(archive, "tfstate-prev"); err != nil || json.Unmarshal(text, &state) != nil {
		return
	}
	for _, resource := range state.Resources {
		var instances []struct {
			Attributes struct {
				Outputs struct{ Value map[string]json.RawMessage }
			}
		}
		if resource.Type != "terraform_remote_state" || json.Unmarshal(resource.Instances, &instances) != nil {
			continue
		}
		for _, instance := range instances {
			for _, name := range outputs {
				s.AddJSON(instance.Attributes.Outputs.Value[name])
			}
		}
	}
}

var (
	scalar       = stringLiteral.String() + `|-?\d[\w.+-]*`
	scalarChange = regexp.MustCompile(`^( += |)(` + scalar + `) -> (` + scalar + `)(.*)$`)
	scalarEntry  = regexp.MustCompile(`^((?:` + token.String() + `) += |)(?:` + scalar + `)(.*)$`)
)

// maskChange hides both sides of "a -> b" if either has a secret, as terraform does. The other is usually its previous or next value.
func (m masker) maskChange(text string) string {
	hidden := m.maskValues(text)
	parts := scalarChange.FindStringSubmatch(text)
	if hidden == text || parts == nil || m.maskValues(parts[2]) == m.maskValues(parts[3]) {
		return hidden
	}
	return parts[1] + masked + " -> " + masked + parts[4]
}

// place is what a removed line has in common with the added one that takes its place.
type place struct {
	resource, column int
	name             string // empty in a list and in a heredoc
	isString         bool
}

// withoutPredecessors is maskChange for heredocs, lists and sets, which have a line for each side. texts has the masked lines.
func withoutPredecessors(lines []Line, texts []string) []string {
	places := make([]place, len(lines))
	gainsSecret := map[place]bool{}
	resource := 0
	for i, line := range lines {
		if line.Address() != "" || line.IsHeading() {
			resource++
		}
		text := line.Text[line.start:]
		places[i] = place{resource: resource, column: line.markerAt, isString: line.isString}
		if parts := assignment.FindStringSubmatch(text); parts != nil && !line.isString {
			places[i].name = parts[1]
		}
		if line.Marker == "+" && texts[i] != text {
			gainsSecret[places[i]] = true
		}
	}
	texts = slices.Clone(texts)
	for i, line := range lines {
		switch {
		case line.Marker != "-", !gainsSecret[places[i]], strings.Contains(texts[i], masked):
		case line.isString:
			texts[i] = masked
		default:
			texts[i] = scalarEntry.ReplaceAllString(texts[i], "${1}"+masked+"${2}")
		}
	}
	return texts
}
