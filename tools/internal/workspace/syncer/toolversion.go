package syncer

import (
	"context"
	"os/exec"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/process"
)

// toolVersion returns the version of the default toolchain, or "" if it is unknown. Only the binary of tf.local has to be asked.
func toolVersion(ctx context.Context, request *fact.Request) string {
	binary := request.LocalTool
	switch {
	case binary == "":
		return request.ToolVersion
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
