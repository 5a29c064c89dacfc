package tgcache

import (
	"context"
	"os/exec"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
)

var generationFlags = []string{
	"auth-provider-cmd", "cas-clone-depth", "discovery-boundary", "experiment", "experiment-mode", "feature", "filter-affected", "no-cas",
	"no-filters-file", "no-stack-validate", "source-map", "working-dir",
}

// affectsGeneration reports whether a flag decides which units are generated, or what the expressions of a stack file come to.
func affectsGeneration(flag string) bool {
	return slices.Contains(generationFlags, flag) || slices.Contains(filterFlags, flag) || strings.HasPrefix(flag, "iam-")
}

// GenerateStacks has Terragrunt generate the units that the command is going to generate, so that Fill finds them.
func (c Command) GenerateStacks(ctx context.Context, terragrunt string, environ []string) {
	if c.generate == nil || len(directoriesWith(c.WorkingDir, config.StackFile)) == 0 {
		return
	}
	cmd := exec.CommandContext(ctx, terragrunt, c.generate...)
	cmd.Env = environ
	_ = cmd.Run() // the command itself generates again, and reports a failure
}
