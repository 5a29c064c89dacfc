package verifier

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/tool"
)

// Rule: each tool gets one row, in the format of a provider's. Its signer is empty if the publisher was not asked.

// describeTools adds the rows and warnings of the tools.
func (r *Report) describeTools(known factSets, found findings) {
	for _, a := range found.tools {
		r.Rows = append(r.Rows, toolRow(a, known.workingTree, found))
		r.Warnings = append(r.Warnings, a.Verdict.Warnings...)
		if a.Verdict.Tier != "" {
			r.Asked++
		}
	}
}

// toolRow returns the row of a tool. Its status is Recorded if the fact of any platform is new.
func toolRow(a *tool.Answer, recorded fact.Facts, found findings) Row {
	row := Row{Source: a.Name, ZH: []string{}, Status: Verified, Signer: a.Verdict.Signer}
	if a.Selected != (provider.Version{}) {
		row.Version = a.Selected.String()
	}
	if a.Err != nil {
		row.Error, row.Status = fact.Report(a.Err), statusOf(a.Err)
		return row
	}
	for _, platform := range found.platforms {
		key := fact.ToolKey(a.Name, a.Selected, platform)
		if !fact.Same(recorded[key], found.Facts[key]) {
			row.Status = Recorded
		}
		if p, _, _ := found.Facts.Tool(a.Name, a.Selected, platform); !p.Unavailable {
			row.Tier, row.ZH = p.Tier, append(row.ZH, p.SHA256)
		}
	}
	slices.Sort(row.ZH)
	return row
}
