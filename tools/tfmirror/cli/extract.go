package cli

import (
	"github.com/spf13/cobra"

	"rules_tf_mirror/tools/internal/mirror/fetch"
	"rules_tf_mirror/tools/internal/serve/packages/unpacked"
)

// newExtractCommand returns `tfmirror extract`, for the repositories of providers and tools. If it fails, Bazel unpacks the archive.
func newExtractCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "extract PROGRAM ARCHIVE DIRECTORY",
		Short:  "Unpack a zip file that Bazel has verified",
		Args:   cobra.ExactArgs(3),
		Hidden: true,
		RunE:   func(_ *cobra.Command, args []string) error { return unpacked.Extract(args[0], args[1], args[2]) },
	}
}

// newUnpackCommand returns `tfmirror unpack`, for the archives that those repositories must not leave to Bazel.
func newUnpackCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "unpack PROGRAM ARCHIVE DIRECTORY",
		Short:  "Unpack a zip file that Bazel has verified, as Terraform does",
		Args:   cobra.ExactArgs(3),
		Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			return fetch.UnpackInRepository(cmd.Context(), args[0], args[1], args[2])
		},
	}
}
