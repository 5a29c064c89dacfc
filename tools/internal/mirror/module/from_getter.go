package module

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/process"
)

// fromGetter has terraform or tofu fetch a package, with the user's credentials, and packs its files.
func (f *fetcher) fromGetter(ctx context.Context, g *getterSource) (*fetched, error) {
	dir, err := f.gate(g.url.Hostname()).retry(ctx, func() (string, error) { return f.get(ctx, g) })
	if err != nil {
		return nil, err
	}
	p := &fetched{dir: dir, Getter: g.name}
	if g.name == "hg" {
		if p.Commit, err = f.takeChangeset(ctx, dir); err != nil {
			return nil, err
		}
	}
	known, err := diskModes(dir)
	if err != nil {
		return nil, err
	}
	if p.Commit != "" {
		known = known.ofCheckout()
	}
	p.modes = func(context.Context) (modes, error) { return known, nil }
	if p.files, err = readTree(dir); err != nil {
		return nil, err
	}
	if p.Content, err = p.files.hash(); err != nil {
		return nil, err
	}
	return p, f.usePacked(ctx, p)
}

// get runs `get` in a scratch directory, and returns the directory of the package.
//
// The tool would go on to install the modules that the package calls, which are for our resolver. So the call names a
// subdirectory that does not exist. The tool reports that once the download is complete, and reads no configuration.
func (f *fetcher) get(ctx context.Context, g *getterSource) (string, error) {
	binary, err := f.binary(ctx)
	if err != nil {
		return "", err
	}
	scratch, err := os.MkdirTemp(f.work, "get-")
	if err != nil {
		return "", err
	}
	absent := "absent-" + rand.Text()
	call := hclwrite.NewEmptyFile()
	call.Body().AppendNewBlock("module", []string{"package"}).Body().SetAttributeValue("source", cty.StringVal(g.below(absent)))
	if err := os.WriteFile(filepath.Join(scratch, "main.tf"), call.Bytes(), 0o600); err != nil {
		return "", err
	}
	leave, err := f.gate(g.url.Hostname()).enter(ctx)
	if err != nil {
		return "", err
	}
	defer leave()
	cmd := exec.CommandContext(ctx, binary, "-chdir="+scratch, "get", "-no-color")
	cmd.Env = process.Env(os.Environ()).Without("TF_CLI_ARGS", "TF_DATA_DIR=", "TF_WORKSPACE=", "TF_LOG").With("CHECKPOINT_DISABLE", "1")
	_, said, err := process.Capture(cmd, f.work)
	if ctx.Err() != nil {
		return "", context.Cause(ctx)
	}
	if !strings.Contains(oneLine(said), fmt.Sprintf("subdir %q not found", absent)) {
		return "", f.getError(cmp.Or(said, fmt.Sprint(err)))
	}
	dir := filepath.Join(scratch, ".terraform", "modules", "package")
	if files, _ := readTree(dir); len(files) == 0 { // such as an S3 prefix without objects
		return "", fact.Errorf(fact.NotFound, "the source has no files")
	}
	return dir, nil
}

// below returns the source of a subdirectory. A final slash would become part of the "//" before it.
func (g *getterSource) below(subdir string) string {
	address, query, hasQuery := strings.Cut(g.address, "?")
	address, hasSlash := strings.CutSuffix(address, "/")
	if isBucket := g.name == "s3" || g.name == "gcs"; isBucket && hasSlash && g.url.Path != "/" {
		address += "%2F" // the prefix net would also match the objects of net-old/
	}
	if hasQuery {
		address += "?" + query
	}
	return joinSubdir(address, subdir)
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// What the tools and their cloud SDKs print.
var (
	getPreamble     = lazyregexp.New(`(?s)^.*Could not download module "package".*?source code from "[^"]*": `)
	getUnauthorized = lazyregexp.New(`(?i)\b40[13]\b|credential|AccessDenied|unauthorized|authorization`)
	getNotFound     = lazyregexp.New(`(?i)\b404\b|NoSuch(Key|Bucket)|not found|doesn't exist|unknown revision`)
	getTransient    = lazyregexp.New(`(?i)(code:?|error) (408|429|5\d\d)\b|\bEOF\b|connection reset|handshake timeout|SlowDown`)
)

func (f *fetcher) getError(said string) error {
	said = hideSecrets(getPreamble.ReplaceAllString(oneLine(said), ""))
	kind := fact.Unreachable
	switch {
	case strings.Contains(said, "Checksums did not match"):
		kind = fact.WrongChecksum
	case getUnauthorized.MatchString(said):
		kind = fact.Unauthorized
	case getNotFound.MatchString(said):
		kind = fact.NotFound
	}
	err := fact.Errorf(kind, "%s get failed: %s", f.tool, printable.Short(said, 600))
	if kind == fact.Unreachable && getTransient.MatchString(said) {
		err.IsBusy = true
		return &transientError{error: err}
	}
	return err
}

// takeChangeset returns the revision of a Mercurial checkout, and removes the history, which is no part of the package.
func (f *fetcher) takeChangeset(ctx context.Context, dir string) (string, error) {
	cmd := exec.CommandContext(ctx, "hg", "--repository", dir, "log", "--rev", ".", "--template", "{node}")
	cmd.Env = append(os.Environ(), "HGPLAIN=1")
	node, said, err := process.Capture(cmd, f.work)
	if err != nil {
		return "", fact.Errorf(fact.Local, "hg log: %w: %s", err, printable.Short(said, 300))
	}
	return node, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Name() != ".hg" || !entry.IsDir() { // subrepositories have one too
			return err
		}
		return cmp.Or(os.RemoveAll(path), fs.SkipDir)
	})
}
