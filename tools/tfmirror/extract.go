package main

import (
	"github.com/spf13/cobra"

	"rules_tf_mirror/tools/internal/mirror/fetch"
	"rules_tf_mirror/tools/internal/serve/unpacked"
)

// newExtractCommand returns `tfmirror extract`, for the repositories of providers and tools. If it fails, Bazel unpacks the archive.
func newExtractCommand() *cobra.Command {
	var isProvider bool
	cmd := &cobra.Command{
		Use:    "extract [--provider] ARCHIVE DIRECTORY",
		Short:  "Unpack a zip file that Bazel has verified",
		Args:   cobra.ExactArgs(2),
		Hidden: true,
		RunE: func(_ *cobra.Command, args []string) error {
			if isProvider {
				return unpacked.Extract(args[0], args[1])
			}
			_, err := fetch.Extract(args[0], args[1])
			return err
		},
	}
	cmd.Flags().BoolVar(&isProvider, "provider", false, "note the h1: checksum for with_mirror")
	return cmd
}
