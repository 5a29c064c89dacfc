//go:build unix

package main

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/packages/store"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// exportCommand downloads what the working copy locks, and returns the command that `bazel run` starts for the bundle.
func (c *workingCopy) exportCommand(args ...string) []string {
	index := c.index()
	indexFile := filepath.Join(c.outputBase, "bundled.json")
	c.must(fsutil.SaveJSON(indexFile, index))
	command := []string{
		"env", "BUILD_WORKSPACE_DIRECTORY=" + c.dir, testtools.Helper(c.T), "bundle", "--platform", hostPlatform,
		"--tool", string(c.tool), "--index", indexFile,
	}
	for _, p := range index.Packages {
		response, err := (&http.Client{Transport: c}).Get(c.providers[p.Source+"/"+p.Version].URL(hostPlatform))
		c.must(err)
		archive, err := io.ReadAll(response.Body)
		c.must(err)
		command = append(command, "--package", c.fetchArchive(archive))
	}
	for _, m := range index.Modules {
		command = append(command, "--archive", c.fetch(m.Package.SHA256+".tar.gz", c.contents[m.Source+"/"+m.Version]))
	}
	return append(command, args...)
}

func sumOf(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

// fetchArchive returns the stamp of a repository with an archive.
func (c *workingCopy) fetchArchive(archive []byte) string {
	sum := sumOf(archive)
	c.fetch(sum+"_zip/package.zip", string(archive))
	return c.fetch(sum+"_zip/package.json", fmt.Sprintf(`{"sha256": %q}`, sum))
}

// withBundle is withMirror through a bundle, which is exported once for each lock. As under tf.local, it finds the tool on PATH.
func (c *workingCopy) withBundle(args ...string) []string {
	dir := filepath.Join(c.outputBase, "bundles", sumOf([]byte(c.locked())))
	if !fsutil.Exists(dir) {
		c.passes(".", c.exportCommand(dir)...)
	}
	tool := c.fetch("bin/"+string(c.tool), c.toolScript)
	return append([]string{"env", "PATH=" + filepath.Dir(tool) + ":" + c.env.Get("PATH"), filepath.Join(dir, "with_mirror")}, args...)
}

func (c *workingCopy) passes(dir string, command ...string) observation {
	c.Helper()
	o := c.observe(dir, command...)
	if !o.passed {
		c.Fatalf("%q has failed:\n%s", command, o.output)
	}
	return o
}

// stops expects an error of a kind, before any provider has started.
func (c *workingCopy) stops(want error, dir string, command ...string) {
	c.Helper()
	if o := c.observe(dir, command...); o.passed || !strings.Contains(o.output, want.Error()) || len(o.providers) > 0 {
		c.Fatalf("%q: passed: %t, started: %s, want %q:\n%s", command, o.passed, o.providers, want, o.output)
	}
}

// cacheDir returns a directory of with_mirror in the user's cache.
func (c *workingCopy) cacheDir(name string) string {
	if strings.HasPrefix(hostPlatform, "darwin") {
		return filepath.Join(c.env.Get("HOME"), "Library/Caches/rules_tf_mirror", name)
	}
	return filepath.Join(c.env.Get("HOME"), ".cache/rules_tf_mirror", name)
}

// site is a locked checkout with a bundle. Its root "live" and its unit have version 1.0.0 of the provider demo and the module net.
// Other roots have four more versions of demo.
type site struct {
	*workingCopy
	bundle, program       string
	toolSHA256, toolStamp string
}

// idleTool is enough to see what the wrapper unpacks and links.
var idleTool = []byte("#!/bin/sh\necho the locked tool\n")

func newSite(t *testing.T, tool provider.Tool, program []byte) *site {
	h := &timeline{T: t, path: os.Getenv("PATH"), random: rand.New(rand.NewPCG(1, 1))}
	w := team{T: t, reg: registry.Start(t), tool: tool, platform: hostPlatform}
	h.colleague = h.newWorkingCopy(w, &releases{providers: map[string]*registry.Version{}, contents: map[string]string{}})
	s := &site{workingCopy: h.colleague, bundle: filepath.Join(t.TempDir(), "Jo's bundle")}
	s.program = filepath.Join(s.bundle, "with_mirror")
	s.initialize()
	for i := range 5 {
		h.releaseProviders()
		s.root(fmt.Sprint("others/", i), "demo", s.numbers[i])
	}
	net := registry.Files{"main.tf": revealing("net", "demo", "1.0.0") + demoPet}.TarGz()
	s.reg.Host(host).Module("acme/net/aws").Version("1.0.0", "").Archive(net, 0)
	s.contents[sourceNamed("net")+"/1.0.0"] = string(net)
	s.write("live/main.tf", revealing("root", "net", "1.0.0"))
	s.write("unit/terragrunt.hcl", "terraform {\n  source = \"tfr://"+sourceNamed("net")+"?version=1.0.0\"\n}\n")
	s.lock(0)

	archive := s.zipOf(string(tool), program)
	s.toolSHA256, s.toolStamp = sumOf(archive), s.fetchArchive(archive)
	s.editFacts(func(facts fact.Facts) {
		facts.Set("tool/"+string(tool)+"/1.0.0/"+hostPlatform, map[string]string{"sha256": s.toolSHA256})
	})
	s.commit()
	s.passes(".", s.export(s.bundle)...)
	s.reg.Reset()
	return s
}

// zipOf returns an archive without Unix modes, which fetch.Extract declines.
func (s *site) zipOf(name string, content []byte) []byte {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	file, err := w.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Store})
	s.must(err)
	_, err = file.Write(content)
	s.must(err)
	s.must(w.Close())
	return archive.Bytes()
}

func (s *site) editFacts(edit func(fact.Facts)) {
	id, _ := lockfile.ParseID(teamExtension)
	_, err := lockfile.EditBazel(s.path(bazelLock), id, func(facts fact.Facts) (fact.Facts, error) {
		edit(facts)
		return facts, nil
	})
	s.must(err)
}

func (s *site) export(args ...string) []string {
	return append(s.exportCommand("--program-stamp", s.toolStamp), args...)
}

func (s *site) command(args ...string) []string {
	return slices.Concat([]string{s.program, "--locked", string(s.tool)}, args)
}

// archives returns those that live needs.
func (s *site) archives() map[string]string {
	return map[string]string{
		"tool":     store.ArchivePath(s.bundle, s.toolSHA256),
		"provider": store.ArchivePath(s.bundle, s.providers[demoSource+"/1.0.0"].SHA256(hostPlatform)),
		"module":   store.ArchivePath(s.bundle, sumOf([]byte(s.contents[sourceNamed("net")+"/1.0.0"]))),
	}
}

// stored returns the files of the store with a name, which may be a pattern.
func (s *site) stored(pattern string) (files []string) {
	for _, name := range fsutil.ListFiles(s.cacheDir("store")) {
		if matches, _ := filepath.Match(pattern, filepath.Base(name)); matches {
			files = append(files, filepath.Join(s.cacheDir("store"), name))
		}
	}
	return files
}

// newJob leaves only the committed files and the bundle.
func (s *site) newJob() {
	s.git("reset", "--hard")
	s.git("clean", "-dfx")
	s.must(os.RemoveAll(s.cacheDir("")))
}
