// Command release writes the files of a release: the helper for each platform, and the module's sources. It prints the release notes.
//
//	go run ./tools/release --tag v0.2.0 --repository OWNER/NAME --out dist
//
// They depend on the commit, the repository's name and the version of Go, and on nothing else. So whoever runs this with
// the Go that the release's notes name gets the same bytes as the release has.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
)

// platforms are those that a release has a helper for.
const platforms = "darwin_amd64,darwin_arm64,linux_amd64,linux_arm64,windows_amd64,windows_arm64"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	var r release
	flag.StringVar(&r.tag, "tag", "", "`tag` of the release: v, and the version in MODULE.bazel")
	flag.StringVar(&r.repository, "repository", os.Getenv("GITHUB_REPOSITORY"), "`OWNER/NAME` of the repository on GitHub")
	flag.StringVar(&r.out, "out", ".", "output `directory`")
	flag.StringVar(&r.bazelBin, "bazel-bin", "", "also archive the API documentation that Bazel has built in this `directory`")
	names := flag.String("platforms", platforms, "`platforms` to build the helper for, separated by commas")
	docs := flag.Bool("update-docs", false, "only mark the version as released in README.md and CHANGELOG.md")
	flag.Parse()
	var err error
	if *docs {
		err = updateDocs()
	} else {
		err = r.run(ctx, strings.Split(*names, ","))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

type release struct {
	tag        string
	repository string
	out        string
	bazelBin   string
}

func (r release) version() string { return strings.TrimPrefix(r.tag, "v") }
func (r release) sources() string { return "rules_tf_mirror-" + r.tag + ".tar.gz" }
func (r release) prefix() string  { return "rules_tf_mirror-" + r.version() } // the top directory of sources

// url returns where GitHub serves a file of the release.
func (r release) url(name string) string {
	return fmt.Sprintf("https://github.com/%s/releases/download/%s/%s", r.repository, r.tag, name)
}

var moduleVersion = regexp.MustCompile(`(?m)^    version = "(.*)",$`)

// run writes all files. It works in the root of the checkout, and takes what is committed there.
func (r release) run(ctx context.Context, platforms []string) error {
	version, err := r.check(ctx)
	if err != nil {
		return err
	}
	files, err := committedFiles(ctx)
	if err != nil {
		return err
	}
	if err := markReleased(files, version); err != nil {
		return err
	}
	if err := os.MkdirAll(r.out, 0o755); err != nil {
		return err
	}
	table, err := r.buildHelpers(ctx, files, platforms, version)
	if err != nil {
		return err
	}
	for _, change := range []replacement{
		{"tf/private/prebuilt.bzl", "PREBUILT = {}", "PREBUILT = {\n" + table + "}"},
		{".bcr/metadata.template.json", "OWNER/NAME", r.repository},
	} {
		if err := change.apply(files); err != nil {
			return err
		}
	}
	for i := range files {
		files[i].name = r.prefix() + "/" + files[i].name
	}
	sum, err := writeArchive(filepath.Join(r.out, r.sources()), files)
	if err != nil {
		return err
	}
	if r.bazelBin != "" {
		if err := r.writeAPIDocs(); err != nil {
			return err
		}
	}
	return r.writeNotes(os.Stdout, os.DirFS("."), sum)
}

// writeAPIDocs writes the archive from which registry.bazel.build shows the module's API.
func (r release) writeAPIDocs() error {
	var files []file
	for _, name := range []string{"docs/defs.binaryproto", "docs/extensions.binaryproto"} {
		content, err := os.ReadFile(filepath.Join(r.bazelBin, name))
		if err != nil {
			return fmt.Errorf("%w\nRun first: bazel build //docs:defs //docs:extensions", err)
		}
		files = append(files, file{name: name, content: content})
	}
	_, err := writeArchive(filepath.Join(r.out, "rules_tf_mirror-"+r.tag+".docs.tar.gz"), files)
	return err
}

// readVersion returns the version in MODULE.bazel.
func readVersion() (string, error) {
	module, err := os.ReadFile("MODULE.bazel")
	if err != nil {
		return "", fmt.Errorf("%w\nRun it in the root of the checkout", err)
	}
	match := moduleVersion.FindSubmatch(module)
	if match == nil {
		return "", errors.New("MODULE.bazel has no version")
	}
	return string(match[1]), nil
}

// check fails if the files must not be written from this checkout. It returns the version in MODULE.bazel.
func (r release) check(ctx context.Context) (version string, err error) {
	if strings.Count(r.repository, "/") != 1 {
		return "", fmt.Errorf("--repository is %q, want OWNER/NAME as on GitHub", r.repository)
	}
	if version, err = readVersion(); err != nil {
		return "", err
	}
	if r.tag != "v"+version {
		return "", fmt.Errorf("the tag is %q, and MODULE.bazel has version %s. Want the tag v%s", r.tag, version, version)
	}
	return version, r.checkCommit(ctx)
}

// buildHelpers writes an archive with the helper for each platform. It returns the entries of PREBUILT for them.
func (r release) buildHelpers(
	ctx context.Context, files []file, platforms []string, version string,
) (table string, err error) {
	sources, err := unpack(files) // nothing else of the checkout gets into the helper
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(sources)
	for _, platform := range platforms {
		name := fmt.Sprintf("tfmirror-%s-%s.tar.gz", r.tag, platform)
		fmt.Fprintln(os.Stderr, "Building", name)
		sum, err := writeHelper(ctx, sources, filepath.Join(r.out, name), platform, version)
		if err != nil {
			return "", fmt.Errorf("%s: %w", name, err)
		}
		table += fmt.Sprintf("    %q: {\n        \"sha256\": %q,\n        \"url\": %q,\n    },\n", platform, sum, r.url(name))
	}
	return table, nil
}

// checkCommit fails if the checkout is not what the tag has. The tag need not exist yet.
func (r release) checkCommit(ctx context.Context) error {
	changed, err := output(ctx, "git", "status", "--porcelain", "--untracked-files=no")
	if err != nil {
		return err
	}
	if changed != "" {
		return fmt.Errorf("there are changes that are not committed:\n%s", changed)
	}
	tagged, err := output(ctx, "git", "for-each-ref",
		"--format=%(if)%(*objectname)%(then)%(*objectname)%(else)%(objectname)%(end)", "refs/tags/"+r.tag)
	if err != nil || tagged == "" {
		return err
	}
	head, err := output(ctx, "git", "rev-parse", "HEAD")
	if err == nil && head != tagged {
		err = fmt.Errorf("the tag %s is commit %s, and this is %s. Run first: git checkout %[1]s", r.tag, tagged, head)
	}
	return err
}
