package check

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/diff"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

var errUnformatted = errors.New("these files are not formatted")

// quotedValues matches the lines of a variable file that a diagnostic quotes, after their location.
var quotedValues = lazyregexp.New(`(\.tfvars line \d+.*\n)(?: *\d+:.*\n)+`)

// format formats all configurations of the checkout.
func (s *session) format(context.Context) (int, error) {
	root, err := s.target.Workspace(".")
	if err != nil {
		return 0, err
	}
	files, hasVendor := filekind.OwnFiles(root)
	namesPath := slices.ContainsFunc(s.arguments, func(argument string) bool { return !strings.HasPrefix(argument, "-") })
	if namesPath || !hasVendor {
		return s.runInTerminal(append([]string{"-chdir=" + root, "fmt", "-recursive"}, s.arguments...))
	}
	var dirs []string // fmt cannot exclude a directory
	for _, file := range files {
		if slices.Contains([]string{".hcl", ".tf", ".tfvars", ".tofu"}, filepath.Ext(file)) {
			dirs = append(dirs, "./"+fsutil.Relative(root, filepath.Dir(file)))
		}
	}
	slices.Sort(dirs)
	flags := slices.DeleteFunc(slices.Clone(s.arguments), func(flag string) bool { return strings.TrimLeft(flag, "-") == "recursive" })
	return s.runInTerminal(slices.Concat([]string{"-chdir=" + root, "fmt"}, flags, slices.Compact(dirs)))
}

// checkFormat has `fmt` rewrite copies of the files, and shows the differences. `fmt -diff` would need a diff binary.
func (s *session) checkFormat(ctx context.Context) (int, error) {
	originals, dirs := map[string]string{}, []string{}
	for _, file := range s.Files {
		_, name, _ := strings.Cut(file, "/") // without the repository
		original, err := s.target.Runfile(file)
		if err == nil {
			err = fsutil.Copy(original, filepath.Join(s.home, name))
		}
		if err != nil {
			return 0, err
		}
		if originals[name] = original; !slices.Contains(dirs, "./"+path.Dir(name)) {
			dirs = append(dirs, "./"+path.Dir(name))
		}
	}
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, s.Program, append([]string{"fmt", "-no-color"}, dirs...)...)
	cmd.Dir, cmd.Env, cmd.Stderr = s.home, s.environment(), &stderr
	changed, err := cmd.Output()
	if err != nil {
		return 0, fmt.Errorf("%s fmt failed: %w\n%s", s.Tool, err, quotedValues.ReplaceAllString(stderr.String(), "$1"))
	}
	for line := range strings.Lines(string(changed)) {
		name := filepath.ToSlash(strings.TrimRight(line, "\r\n"))
		if originals[name] == "" {
			continue // a warning
		}
		before, errBefore := os.ReadFile(originals[name])
		after, errAfter := os.ReadFile(filepath.Join(s.home, name))
		if err := errors.Join(errBefore, errAfter); err != nil {
			return 0, err
		}
		fmt.Fprintln(s.Stdout, name)
		if path.Ext(name) != ".tfvars" { // its values may be secret
			fmt.Fprintf(s.Stdout, "%s\n", diff.Diff(name, before, "formatted", after))
		}
		err = fmt.Errorf("%w. To format them: bazel run %s", errUnformatted, hub.Label("fmt"))
	}
	return 0, err
}
