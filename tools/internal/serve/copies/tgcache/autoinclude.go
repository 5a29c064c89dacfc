package tgcache

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/support/process"
)

// MergesAutoinclude reports whether this Terragrunt, with the command's experiments, reads terragrunt.autoinclude.hcl. If not, it would
// download the unit's own revision over the filled one, and run the files of both. Some builds name no version, so MergesAutoinclude has
// Terragrunt render a sample unit. A real unit could run commands.
func (c Command) MergesAutoinclude(ctx context.Context, terragrunt string, environ process.Env) bool {
	isMerged, _ := c.renderAutoinclude(ctx, terragrunt, environ) // a release without that command merges nothing
	return isMerged
}

// renderAutoinclude runs `terragrunt render` on an empty temporary unit with a terragrunt.autoinclude.hcl, and reports whether the output
// has that file's input. It passes on only the variables of Terragrunt that select experiments, Terraform or the release. The result
// reflects the output even if the command fails.
func (c Command) renderAutoinclude(ctx context.Context, terragrunt string, environ process.Env) (isMerged bool, err error) {
	dir, err := os.MkdirTemp("", "tfmirror-")
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(dir)
	for name, text := range map[string]string{"terragrunt.hcl": "", "terragrunt.autoinclude.hcl": "inputs = { is_merged = true }"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			return false, err
		}
	}
	cmd := exec.CommandContext(ctx, terragrunt, append([]string{"render", "--working-dir", dir}, c.experiments...)...)
	cmd.Env = append(environ.Without("TG_", "TERRAGRUNT_"),
		environ.Only("TG_EXPERIMENT", "TERRAGRUNT_EXPERIMENT", "TG_TF_PATH=", "TG_VERSION=")...) // the last is for version managers
	output, err := cmd.Output()
	return strings.Contains(string(output), "is_merged"), err
}
