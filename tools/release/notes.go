package main

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"regexp"
	"runtime"
	"strings"
)

const installPage = "docs/reference/install.md"

// GitHub keeps the line breaks of release notes, so each paragraph is one line.
const notesFormat = `## Install

You need [Bazelisk](https://github.com/bazelbuild/bazelisk) as bazel, and no Go. Add these lines to the files at the top of your repository:

%s

The lines in .bazelrc turn off Bazel's log and the build events of bazel run, which would record the credentials in your environment.

Then create the lock file, and run Terraform in one of your root modules:

    test -f .bazelversion || echo %s > .bazelversion
    bazel run //:providers_lock
    bazel run @tf_toolchains//:with_mirror -- terraform -chdir=live/dev init

If the Bazel Central Registry has this version, you can omit the override. For OpenTofu and Terragrunt, see [Installation](%s).

## Changes

%s

Built with %s.
`

const dependencyFormat = `bazel_dep(name = "rules_tf_mirror", version = %q)
archive_override(
    module_name = "rules_tf_mirror",
    integrity = "sha256-%s",
    strip_prefix = %q,
    urls = [%q],
)`

var (
	gitDependency = regexp.MustCompile(`(?s)bazel_dep\(name = "rules_tf_mirror"\)\ngit_override\(.*?\n\)`)
	relativeLink  = regexp.MustCompile(`\]\(([^:)]+)\)`)
)

// writeNotes writes the release notes. sum is the SHA-256 of the source archive.
func (r release) writeNotes(out io.Writer, checkout fs.FS, sum string) error {
	files, err := r.installation(checkout, sum)
	if err != nil {
		return err
	}
	bazel, err := excerpt(checkout, "e2e/example/.bazelversion", `(\S+)`)
	if err != nil {
		return err
	}
	changes, err := excerpt(checkout, "CHANGELOG.md", `\n## `+regexp.QuoteMeta(r.version())+`(?: [^\n]*)?\n(.*?)(?:\n## |$)`)
	if err != nil {
		return err
	}
	notes := fmt.Sprintf(notesFormat, files, bazel, installPage+"#install-with-git_override", changes, runtime.Version())
	_, err = io.WriteString(out, relativeLink.ReplaceAllString(notes, "](https://github.com/"+r.repository+"/blob/"+r.tag+"/$1)"))
	return err
}

// installation returns the manual's files for git_override, with the release's archive in place of Git.
func (r release) installation(checkout fs.FS, sum string) (string, error) {
	var blocks []string
	for _, name := range []string{"MODULE.bazel", "BUILD.bazel", ".gitignore", ".bazelrc"} {
		block, err := excerpt(checkout, installPage, "\n## Install with git_override\n.*?(```\\w*\n# "+regexp.QuoteMeta(name)+"\n.*?```)")
		if err != nil {
			return "", err
		}
		blocks = append(blocks, block)
	}
	files := strings.Join(blocks, "\n\n")
	if !gitDependency.MatchString(files) {
		return "", fmt.Errorf("the release notes need a git_override in the first MODULE.bazel of %s", installPage)
	}
	digest, err := hex.DecodeString(sum)
	if err != nil {
		return "", err
	}
	dependency := fmt.Sprintf(dependencyFormat, r.version(), base64.StdEncoding.EncodeToString(digest), r.prefix(), r.url(r.sources()))
	return gitDependency.ReplaceAllLiteralString(files, dependency), nil
}

// excerpt returns what the group of a pattern first matches in a file.
func excerpt(checkout fs.FS, name, pattern string) (string, error) {
	text, err := fs.ReadFile(checkout, name)
	if err != nil {
		return "", err
	}
	match := regexp.MustCompile("(?s)" + pattern).FindStringSubmatch(strings.ReplaceAll(string(text), "\r\n", "\n"))
	if match == nil {
		return "", fmt.Errorf("the release notes need a part of %s that matches %q", name, pattern)
	}
	return strings.TrimSpace(match[1]), nil
}
