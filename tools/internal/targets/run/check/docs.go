package check

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/diff"
	"go.yaml.in/yaml/v4"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
)

const (
	readme     = "README.md"
	docsConfig = ".terraform-docs.yml"
)

// document has terraform-docs write the documentation into the README.md of a folder, and returns its text before and
// after. The module's own configuration counts, or else that of the workspace.
func (s *session) document(ctx context.Context, dir string) (before, after []byte, err error) {
	config := filepath.Join(dir, docsConfig)
	if _, err := os.Stat(config); err != nil {
		config = filepath.Join(filepath.Dir(s.Program), "terraform-docs.yml")
	}
	if err := checkOutput(config); err != nil {
		return nil, nil, err
	}
	output := filepath.Join(dir, readme)
	if before, err = os.ReadFile(output); err != nil {
		return nil, nil, err
	}
	// Without a configuration or an output file it would do nothing, and succeed. Neither the lock file nor
	// the state are there in a test.
	cmd := exec.CommandContext(ctx, s.Program, "--config="+config, "--output-file="+readme, "--lockfile=false",
		"--output-values=false", "--recursive=false", ".")
	cmd.Dir, cmd.Env = dir, s.environment()
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, nil, fmt.Errorf("terraform-docs: %w\n%s", err, out)
	}
	after, err = os.ReadFile(output)
	return before, after, err
}

// checkOutput refuses a configuration that replaces another file. --output-file keeps its mode, so it would replace all of README.md.
func checkOutput(config string) error {
	var settings struct{ Output struct{ File, Mode string } }
	_ = yaml.Unmarshal([]byte(fsutil.Load(config)), &settings) // terraform-docs reports an invalid file
	if output := settings.Output; output.Mode == "replace" && output.File != "" && path.Clean(output.File) != readme {
		return fmt.Errorf("%s replaces %s, but these targets write only %s. Set output.mode to inject, or remove tfdoc_version",
			docsConfig, output.File, readme)
	}
	return nil
}

// checkDocs compares the README.md of a module with what terraform-docs makes of it.
func (s *session) checkDocs(ctx context.Context) (int, error) {
	root, module, err := s.linkFiles()
	if err != nil {
		return 0, err
	}
	dir, name := filepath.Join(root, module), path.Join(module, readme)

	// terraform-docs would write through the link, into the checkout. So it gets a copy.
	text, err := os.ReadFile(filepath.Join(dir, readme))
	if err == nil {
		err = os.Remove(filepath.Join(dir, readme))
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, readme), text, 0o644)
	}
	if err != nil {
		return 0, err
	}
	before, after, err := s.document(ctx, dir)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", name, err)
	}
	if change := diff.Diff(name, before, "current", after); change != nil {
		fmt.Fprintf(s.Stdout, "%s\n", change)
		return 0, fmt.Errorf("%s is out of date. To update it: bazel run %s", name, hub.Label("docs"))
	}
	return 0, nil
}

// writeDocs updates each README.md of the checkout that is beside a configuration.
func (s *session) writeDocs(ctx context.Context) (int, error) {
	root, err := s.target.Workspace(".")
	if err != nil {
		return 0, err
	}
	var problems []error
	err = filepath.WalkDir(root, func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil && file != root: // such as the volume of a database
			fmt.Fprintf(s.Stderr, "skipped: %v\n", err)
			return filepath.SkipDir
		case err != nil:
			return err
		case entry.IsDir() && file != root && (strings.HasPrefix(entry.Name(), ".") || filekind.IsVendorDirectory(file)):
			return filepath.SkipDir
		case entry.Name() != readme || !isModule(filepath.Dir(file)):
			return ctx.Err()
		}
		name, _ := filepath.Rel(root, file)
		before, after, err := s.document(ctx, filepath.Dir(file))
		if err != nil {
			problems = append(problems, fmt.Errorf("%s: %w", name, err))
		} else if !bytes.Equal(before, after) {
			fmt.Fprintln(s.Stdout, "wrote "+name)
		}
		return nil
	})
	return 0, errors.Join(append(problems, err)...)
}

// isModule reports whether a folder has a configuration.
func isModule(dir string) bool {
	return slices.ContainsFunc(fsutil.Names(dir), func(name string) bool {
		return strings.HasSuffix(name, ".tf") || strings.HasSuffix(name, ".tf.json")
	})
}
