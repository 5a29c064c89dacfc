package locktarget

import (
	"cmp"
	"context"
	"os/exec"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/process"
)

// toolVersion returns the version of the default Terraform or OpenTofu, or "" if it is unknown. For tf.local, it runs the binary to find
// out.
func toolVersion(ctx context.Context, request *fact.Request, facts fact.Facts) string {
	binary := request.LocalTool
	switch {
	case binary == "":
		return cmp.Or(request.ToolVersion, selectedVersion(request, facts))
	case strings.HasPrefix(binary, "@"): // another repository has it, and sync does not fetch that
		return ""
	case binary == fact.ToolOnPath:
		binary = string(request.Tool)
	}
	cmd := exec.CommandContext(ctx, binary, "version", "-json")
	cmd.Env = process.Env(process.Environ("TF_CLI_ARGS")).With("CHECKPOINT_DISABLE", "1")
	out, err := cmd.Output()
	var answer struct {
		Version string `json:"terraform_version"` // also for tofu
	}
	if err != nil || tfcli.DecodeOutput(out, &answer) != nil {
		return "" // the targets that need the binary report why it fails
	}
	return answer.Version
}

// selectedVersion returns the locked version for a constraint in version of tf.download, or "" if there is none.
func selectedVersion(request *fact.Request, facts fact.Facts) string {
	if len(request.Tools) == 0 || request.Tools[0].Name != string(request.Tool) { // the default comes before other_versions
		return ""
	}
	return selectionOf(request.Tools[0], facts)
}

// selectionOf returns the version that the facts select for a tool's version constraint, or "" if they select none.
func selectionOf(tool fact.Tool, facts fact.Facts) string {
	constraint, err := provider.ParseConstraint(tool.Version)
	if err != nil {
		return ""
	}
	if selected, ok, err := facts.SelectedTool(tool.Name, constraint); ok && err == nil {
		return selected.String()
	}
	return ""
}
