package buildgen

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

var (
	toolDirectories = []string{".bazel-tf", ".terraform", ".terragrunt-cache"}

	// Base names that are never data: state, plans, and the files of Bazel and Git.
	neverData = regexp.MustCompile(`\.tfstate|tfplan(\.json)?$|` +
		`^(plan\.out|\.git|\.terraform\.lock\.hcl|MODULE\.bazel\.lock|BUILD(\.bazel)?)$`)
	// Base names that often hold secrets. They are data only if an expression names the file.
	secret = regexp.MustCompile(`\.(tfvars(\.json)?|tfbackend|tfrc|bazelrc|env)$|^\.(env\..*|envrc|netrc|terraformrc|tofurc)$`)
	// Paths in a module that describe the project. They are data only if an expression refers to them.
	projectFile = regexp.MustCompile(`^(\.|(README|CHANGELOG|LICENSE|WORKSPACE)[^/]*$|(MODULE|REPO)\.bazel$)`)
	// Paths in a module that default_srcs in files.bzl matches.
	defaultSource = regexp.MustCompile(`^((tests/(.*/)?)?[^/]*\.((tf|tofu)(\.json)?|tfmock\.(hcl|json))|` +
		`(tests/)?[^/]*\.(tfvars(\.json)?|(tf|tofu)test\.(hcl|json)))$`)

	globSyntax = regexp.MustCompile(`[*?\[\]{}\\]`)
)

// isLabel reports whether a path can be part of a label.
func isLabel(name string) bool {
	return utf8.ValidString(name) && !strings.ContainsAny(name, `:\`) && !strings.ContainsFunc(name, unicode.IsControl)
}

const pathLimits = "a path cannot contain colons or backslashes, or begin with external/"

// isPackageName reports whether Bazel accepts a directory as a package. `//...` silently skips the others.
func isPackageName(dir string) bool {
	return isLabel(dir) && !strings.ContainsFunc(dir, func(r rune) bool { return r > unicode.MaxASCII })
}

// isReserved reports whether external repositories hide a path in Bazel's execution root.
func isReserved(name string) bool {
	_, ok := below("external", name)
	return ok
}

// gitFiles returns what `git ls-files` lists, or nothing outside a repository. Directories end with a slash.
func gitFiles(ctx context.Context, dir string, flags ...string) (map[string]bool, error) {
	names := map[string]bool{}
	if !inRepository(dir) {
		return names, nil
	}
	var stderr bytes.Buffer
	git := exec.CommandContext(ctx, "git", append([]string{"ls-files", "-z"}, flags...)...)
	git.Dir, git.Stderr = dir, &stderr
	out, err := git.Output()
	if err != nil {
		if exec.CommandContext(ctx, "git", "-C", dir, "check-ignore", "--quiet", ".").Run() == nil {
			return names, nil // the workspace is not part of the enclosing repository
		}
		return nil, fmt.Errorf("cannot list the files that Git ignores, which must stay out of BUILD files: %w\n%s", err, &stderr)
	}
	for name := range strings.SplitSeq(string(out), "\x00") {
		names[name] = true
	}
	return names, nil
}

// ignoreOutputs hides the files that a module writes, unless they are committed. Other checkouts do not have them.
func (w *Workspace) ignoreOutputs(d *directory) {
	for _, name := range d.read.Outputs {
		if name = path.Join(d.path, name); !w.tracked[name] {
			w.ignored[name] = true
		}
	}
}

func (w *Workspace) isIgnored(name string) bool {
	return name != "." && (w.ignored[name] || w.ignored[name+"/"] || w.isIgnored(path.Dir(name)))
}

func inRepository(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, ".git"))
	return err == nil || filepath.Dir(dir) != dir && inRepository(filepath.Dir(dir))
}

// excludedDirectories returns the patterns of directories that are not walked.
func excludedDirectories(ignored map[string]bool) (patterns []string) {
	for _, name := range toolDirectories {
		patterns = append(patterns, "**/"+name)
	}
	for name := range ignored {
		if dir, ok := strings.CutSuffix(name, "/"); ok && !slices.Contains(toolDirectories, path.Base(dir)) {
			patterns = append(patterns, globSyntax.ReplaceAllString(dir, `\$0`))
		}
	}
	return patterns
}
