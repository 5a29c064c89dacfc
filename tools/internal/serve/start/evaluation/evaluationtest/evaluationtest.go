// Package evaluationtest writes a checkout as the installer and the lock target leave it, and a repository cache for it.
package evaluationtest

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/rulesarchive"
	"rules_tf_mirror/tools/internal/serve/packages/store"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// What a new checkout has.
const (
	Platform  = runtime.GOOS + "_" + runtime.GOARCH
	Widget    = "registry.terraform.io/acme/widget"
	Signer    = "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
	Extension = "@@rules_tf_mirror+//tf:extensions.bzl%tf_repositories"
	Archive   = ".rules_tf_mirror/rules.tar.gz"

	// Include is the file with the tags. %s stands for further attributes.
	Include = `tf = use_extension("@rules_tf_mirror//tf:extensions.bzl", "tf_repositories")
tf.download(version = "1.9.5", platforms = ["` + Platform + `"], %s)
`
	BuildFile = `load("@rules_tf_mirror//tf:defs.bzl", "tf_providers_lock")
tf_providers_lock(name = "providers_lock")
`
)

// Checkout is a test workspace that locks Widget 1.0.0 and a fake Terraform 1.9.5, which prints its version and its arguments.
type Checkout struct {
	testing.TB
	Dir, Cache string
	Sources    string // the digest that a helper must have
	Facts      map[string]any
}

// packRules returns a .tar.gz of this repository's .bzl files below tf, and builds it only once.
var packRules = sync.OnceValues(func() ([]byte, error) {
	top, err := os.Getwd()
	for ; err == nil && !fsutil.Exists(filepath.Join(top, "go.mod")); top = filepath.Dir(top) {
	}
	var archive bytes.Buffer
	compressed := gzip.NewWriter(&archive)
	entries := tar.NewWriter(compressed)
	err = fs.WalkDir(os.DirFS(top), "tf", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".bzl") {
			return err
		}
		text := fsutil.Load(filepath.Join(top, name))
		if err = entries.WriteHeader(&tar.Header{Name: name, Size: int64(len(text))}); err == nil {
			_, err = entries.Write([]byte(text))
		}
		return err
	})
	_, _ = entries.Close(), compressed.Close() // a buffer takes everything
	return archive.Bytes(), err
})

// New writes a Checkout and its repository cache into temporary directories. It needs the checkout of rules_tf_mirror, whose real .bzl
// files it packs.
func New(t testing.TB) *Checkout {
	testtools.RequireCheckout(t)
	c := &Checkout{TB: t, Dir: fsutil.RealPath(t.TempDir()), Cache: t.TempDir(), Sources: rulesarchive.Files{}.Digest()}
	archive, err := packRules()
	c.Must(err)
	sum := sha256.Sum256(archive)
	c.Write(Archive, string(archive))
	c.Write("MODULE.bazel", fmt.Sprintf(`module(name = "infra", version = "1")
bazel_dep(name = "rules_tf_mirror")
archive_override(module_name = "rules_tf_mirror", integrity = "sha256-%s", urls = ["file:///distdir/rules.tar.gz"])
include("//:tf.MODULE.bazel")
`, base64.StdEncoding.EncodeToString(sum[:])))
	c.Download("")
	c.Write("BUILD.bazel", BuildFile)
	c.Write(".bazelrc", "common --distdir=.rules_tf_mirror --repository_cache="+c.Cache+"\n")
	c.Write("providers.json", `["acme/widget:1.0.0"]`)
	c.Facts = map[string]any{}
	c.LockTool("terraform", "1.9.5")
	c.LockProvider(Widget, "1.0.0")
	return c
}

// Must ends the test if err is not nil.
func (c *Checkout) Must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

// Path returns the absolute path of name, which is relative to the checkout or already absolute.
func (c *Checkout) Path(name string) string { return fsutil.Absolute(c.Dir, name) }

// Write replaces a file.
func (c *Checkout) Write(name, text string) { c.Must(fsutil.Write(c.Path(name), []byte(text), 0o644)) }

// Append adds a line to a file.
func (c *Checkout) Append(name, line string) { c.Write(name, fsutil.Load(c.Path(name))+line+"\n") }

// Replace replaces the first occurrence of old in a file with text. The test fails if there is none.
func (c *Checkout) Replace(name, old, text string) {
	c.Helper()
	before, after, found := strings.Cut(fsutil.Load(c.Path(name)), old)
	if !found {
		c.Fatalf("%s lacks %q", name, old)
	}
	c.Write(name, before+text+after)
}

// Download rewrites tf.MODULE.bazel, so that tf.download has these attributes besides version and platforms.
func (c *Checkout) Download(attributes string) {
	c.Write("tf.MODULE.bazel", fmt.Sprintf(Include, attributes))
}

// SaveFacts writes MODULE.bazel.lock with c.Facts.
func (c *Checkout) SaveFacts() {
	text, err := json.MarshalIndent(map[string]any{"lockFileVersion": 24, "facts": map[string]any{Extension: c.Facts}}, "", "  ")
	c.Must(err)
	c.Write("MODULE.bazel.lock", string(text)+"\n")
}

// LockTool locks a fake program that prints its version and its arguments: it puts an archive into the cache, and saves its fact. It
// returns the archive's path.
func (c *Checkout) LockTool(name, version string) string {
	return c.LockToolScript(name, version, "#!/bin/bash -p\necho "+version+` "$@"`)
}

// LockToolScript is LockTool for a program with a given text, which may start a real one.
func (c *Checkout) LockToolScript(name, version, text string) string {
	program := name
	if name == "terragrunt" { // as in its releases
		program += "_" + Platform
	}
	sum := c.cache(program, text)
	tier := map[bool]string{true: "official", false: "checksum"}[slices.Contains([]string{"terraform", "terragrunt", "tofu"}, name)]
	parsed, err := provider.ParseVersion(version)
	c.Must(err)
	platform, err := provider.ParsePlatform(Platform)
	c.Must(err)
	c.Facts[fact.ToolKey(name, parsed, platform)] = map[string]any{"download_url": "https://a.example/a.zip", "sha256": sum, "tier": tier}
	c.SaveFacts()
	return store.ArchivePath(c.Cache, sum)
}

// LockProvider locks a fake provider: it puts an archive into the cache, and saves its facts. It returns the archive's path.
func (c *Checkout) LockProvider(source, version string) string {
	return c.LockProviderScript(source, version, source+version)
}

// LockProviderScript is LockProvider for a program with a given text, which may start a real one.
func (c *Checkout) LockProviderScript(source, version, text string) string {
	sum := c.cache("terraform-provider-"+filepath.Base(source)+"_v"+version, text)
	c.Facts[fact.PackageKeyOf(source, version, Platform)] = map[string]any{
		"download_url": "https://a.example/a.zip", "filename": "a.zip", "sha256": sum,
	}
	c.Facts[fact.VerifiedKeyOf(source, version)] = map[string]any{
		"other": []string{}, "signer": Signer, "tier": "community", "zh": map[string]string{Platform: sum},
	}
	c.SaveFacts()
	return store.ArchivePath(c.Cache, sum)
}

// cache writes a zip with one executable, named program and containing text, into the repository cache, and returns the zip's SHA-256.
func (c *Checkout) cache(program, text string) (sum string) {
	var archive bytes.Buffer
	entries, header := zip.NewWriter(&archive), &zip.FileHeader{Name: program}
	header.SetMode(0o755)
	entry, err := entries.CreateHeader(header)
	c.Must(err)
	_, _ = entry.Write([]byte(text)) // a buffer takes everything
	c.Must(entries.Close())
	sum = fmt.Sprintf("%x", sha256.Sum256(archive.Bytes()))
	c.Write(store.ArchivePath(c.Cache, sum), archive.String())
	return sum
}
