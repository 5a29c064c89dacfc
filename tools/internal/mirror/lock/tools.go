package lock

import (
	"context"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/tool"
)

// resolveTools does for terraform or tofu itself what the pipeline does for providers. Its facts become part of the
// result.
func (r *run) resolveTools(ctx context.Context) {
	if len(r.Request.Tools) == 0 || !r.hasFacts || r.Offline {
		return
	}
	if r.Step != nil {
		r.Step("verifying " + r.Request.Tools[0].Name)
	}
	request := *r.Request
	request.Facts = r.trusted
	answers, facts := tool.Resolve(ctx, tool.Options{
		Request: &request, Key: r.ToolKey, Get: r.Source.File, Reuse: r.reuse,
		// What differs from the base revision is compared with what the publisher signs now, not with the base.
		AcceptChange: func(name string) bool { return r.Base != "" || slices.Contains(r.UpgradeTools, name) },
	})
	maps.Copy(r.result.Facts, facts)
	r.tools = answers
}

// toolRow describes a tool as the row of a provider does. The signer is empty if nobody was asked.
func (r *run) toolRow(a *tool.Answer) Row {
	row := Row{Source: a.Name, ZH: []string{}, Status: Verified, Signer: a.Verdict.Signer}
	if a.Selected != (provider.Version{}) {
		row.Version = a.Selected.String()
	}
	if a.Err != nil {
		row.Error, row.Status = fact.Report(a.Err), statusOf(a.Err)
		return row
	}
	for _, platform := range r.Request.Platforms {
		key := fact.ToolKey(a.Name, a.Selected, platform)
		if !fact.Same(r.recorded[key], r.result.Facts[key]) {
			row.Status = Recorded
		}
		if p, _, _ := r.result.Facts.Tool(a.Name, a.Selected, platform); !p.Unavailable {
			row.Tier, row.ZH = p.Tier, append(row.ZH, p.SHA256)
		}
	}
	slices.Sort(row.ZH)
	return row
}

// reportTools adds the tools to the report.
func (r *run) reportTools() {
	for _, a := range r.tools {
		r.report.Rows = append(r.report.Rows, r.toolRow(a))
		r.report.Warnings = append(r.report.Warnings, a.Verdict.Warnings...)
		if a.Verdict.Tier != "" {
			r.report.Asked++
		}
		constraint, _ := provider.ParseConstraint(a.Version)
		old, ok, err := r.before().SelectedTool(a.Name, constraint)
		if a.Err == nil && err == nil && ok && old != a.Selected {
			label := a.Name + " " + a.Version
			r.report.Upgrades = append(r.report.Upgrades, Upgrade{label, old.String(), a.Selected.String()})
		}
	}
}
