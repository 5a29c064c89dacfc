package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
)

// newIsUnusedCommand returns the command that a package's repository runs after a failed download; see tf/private/repositories/unused.bzl.
func newIsUnusedCommand() *cobra.Command {
	var tool string
	cmd := &cobra.Command{
		Use:    "is-unused --tool TOOL WORKSPACE PACKAGE",
		Short:  "Exit with code 0 if no directory has locked a package",
		Hidden: true,
		Args:   cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			blocks, err := tfversions.Checkout{Dir: args[0], Tool: provider.Tool(tool)}.CurrentBlocks(cmd.Context())
			if err != nil {
				return fail(codeInput, err)
			}
			name, _, _ := strings.Cut(args[1], "#") // the Git objects of a template belong to its package
			name = module.WithoutCommit(name)       // a ref's commits leave the mirror with their last user
			if slices.ContainsFunc(blocks, func(b tfversions.Block) bool { return name == b.Source || name == b.Source+"/"+b.Version }) {
				return fail(codeDifference, nil)
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&tool, "tool", "", "terraform or tofu")
	return cmd
}
