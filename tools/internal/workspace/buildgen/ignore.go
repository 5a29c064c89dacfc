package buildgen

import (
	"context"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/support/git"
)

var (
	// Paths in a module that describe the project. They are data only if an expression refers to them.
	projectFile = regexp.MustCompile(`^(\.|(README|CHANGELOG|LICENSE|WORKSPACE)[^/]*$|(MODULE|REPO)\.bazel$)`)
	// So are pages and their images.
	documentation = regexp.MustCompile(`(?i)\.(md|markdown|mdx|rst|adoc)$|^docs?/.*\.(png|jpe?g|gif|svg|drawio|pdf)$`)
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
	repo, _, err := git.Find(filepath.Join(dir, "MODULE.bazel"))
	if repo == nil {
		return names, err
	}
	runner := repo.WorkTree(dir)
	out, err := runner.Run(ctx, append([]string{"ls-files", "-z"}, flags...)...)
	if err != nil {
		if _, err := runner.Run(ctx, "check-ignore", "--quiet", "."); err == nil {
			return names, nil // the workspace is not part of the enclosing repository
		}
		return nil, fmt.Errorf("cannot list the files that Git ignores, which must stay out of BUILD files: %w", err)
	}
	for name := range strings.SplitSeq(out, "\x00") {
		names[name] = true
	}
	return names, nil
}

// ignoreOutputs hides the files that a module writes, unless they are committed. Other checkouts do not have them.
func (t *tree) ignoreOutputs(d *directory) {
	for _, name := range d.read.Outputs {
		if name = path.Join(d.path, name); !t.tracked[name] {
			t.ignored[name] = true
		}
	}
}

func (t *tree) isIgnored(name string) bool {
	return name != "." && (t.ignored[name] || t.ignored[name+"/"] || t.isIgnored(path.Dir(name)))
}

// vendorDirectories returns the patterns of the walked directories in which Bazel keeps copies of other repositories.
func (t *tree) vendorDirectories() (patterns []string) {
	for _, d := range t.all {
		isMarked := slices.Contains(d.files, config.VendorFile) || t.ignored[path.Join(d.path, config.VendorFile)]
		if isMarked && d.path != "." {
			patterns = append(patterns, globSyntax.ReplaceAllString(d.path, `\$0`))
		}
	}
	return patterns
}

// excludedDirectories returns the patterns of directories that are not walked.
func excludedDirectories(ignored map[string]bool) (patterns []string) {
	for _, name := range config.ToolDirectories {
		patterns = append(patterns, "**/"+name)
	}
	for name := range ignored {
		if dir, ok := strings.CutSuffix(name, "/"); ok && !slices.Contains(config.ToolDirectories, path.Base(dir)) {
			patterns = append(patterns, globSyntax.ReplaceAllString(dir, `\$0`))
		}
	}
	return patterns
}
