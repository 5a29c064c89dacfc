package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/targets/run/staging"
)

// newStageCommand returns `tfmirror stage`, which actions of tf_module call.
func newStageCommand() *cobra.Command {
	var m staging.Module
	var tool, files, mirror string
	var built []string
	cmd := &cobra.Command{
		Use:    "stage --module DIR --files FILE --mirror FILE --out DIR",
		Short:  "Stage a module with its providers",
		Args:   cobra.NoArgs,
		Hidden: true, // people have no use for it
		RunE: func(*cobra.Command, []string) (err error) {
			if m.Tool, err = provider.ParseTool(tool); err != nil {
				return err
			}
			if m.Files, err = readFiles(files); err != nil {
				return err
			}
			if m.Mirror, err = stage.ReadMirror(mirror); err != nil {
				return err
			}
			m.Built = make([]staging.BuiltProvider, len(built))
			for i, text := range built {
				if err := json.Unmarshal([]byte(text), &m.Built[i]); err != nil {
					return err
				}
			}
			return staging.Run(m)
		},
	}
	f := cmd.Flags()
	f.StringVar(&tool, "tool", string(provider.Terraform), "terraform or tofu")
	f.StringVar(&m.Label, "label", "", "label of the module, for messages")
	f.StringVar(&m.Dir, "module", "", "module directory, relative to the runfiles root")
	f.StringVar(&files, "files", "", "list of files: a runfiles path, a tab and a path in each line")
	f.StringVar(&mirror, "mirror", "", "list of packages, as JSON")
	f.StringVar(&m.TopVersions, "top-versions", "", "a copy of the versions file beside mirror_json")
	f.StringArrayVar(&built, "built-provider", nil, "a provider that Bazel has built, as JSON; repeatable")
	f.BoolVar(&m.Tests, "tests", false, "the files have tests")
	f.StringVar(&m.TestDir, "test-directory", "", "where they are, if not in tests")
	f.BoolVar(&m.NoProviders, "no-providers", false, "supply no providers")
	f.BoolVar(&m.PrivateState, "private-state", false, "replace the backend with a local one")
	f.BoolVar(&m.SchemaCache, "schema-cache", false, "link the recorded provider schemas")
	f.StringVar(&m.Out, "out", "", "output directory")
	return cmd
}

// readFiles reads which files go where.
func readFiles(list string) (map[string]string, error) {
	text, err := os.ReadFile(list)
	if err != nil {
		return nil, err
	}
	files := map[string]string{}
	for line := range strings.Lines(string(text)) {
		name, path, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		if !ok {
			return nil, fmt.Errorf("%s: a line has no tab between runfiles path and path: %q", list, name)
		}
		if other := files[name]; other != "" && other != path {
			return nil, fmt.Errorf("%s and %s would both be %s", other, path, name)
		}
		files[name] = path
	}
	return files, nil
}
