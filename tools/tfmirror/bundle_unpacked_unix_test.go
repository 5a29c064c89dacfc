//go:build unix

package main

import (
	"bufio"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/packages/store"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// exits expects an exit code of a command.
func (s *site) exits(code int, command ...string) {
	s.Helper()
	s.passes(".", append([]string{"sh", "-c", fmt.Sprint(`"$@"; test $? = `, code), "sh"}, command...)...)
}

// inBundle returns the file of the bundle that has a content.
func (s *site) inBundle(content string) string {
	for _, name := range fsutil.ListFiles(filepath.Join(s.bundle, "unpacked")) {
		if file := filepath.Join(s.bundle, "unpacked", name); fsutil.Load(file) == content {
			return file
		}
	}
	s.Fatalf("the bundle lacks %q", content)
	return ""
}

// lockProgram locks a further program that prints a text, and returns its flags for the export.
func (s *site) lockProgram(name, version, file, text string) []string {
	archive := s.zipOf(file, []byte("#!/bin/sh\necho "+text+"\n"))
	s.editFacts(func(facts fact.Facts) {
		facts.Set("tool/"+name+"/"+version+"/"+hostPlatform, map[string]string{"sha256": sumOf(archive)})
	})
	program := fact.Encode(stage.Program{Name: name, Version: version, SHA256: sumOf(archive), File: file})
	return []string{"--further-program", string(program), "--further-stamp", s.fetchArchive(archive)}
}

func TestUnpackedBundle(t *testing.T) {
	t.Parallel()
	s := newSite(t, provider.Terraform, idleTool)
	s.write("others/0/.terraform-version", "0.9.0\n")
	export := slices.Concat(s.export("--unpacked", "--program-version=1.0.0"),
		s.lockProgram("terraform", "0.9.0", "terraform", "the older tool"),
		s.lockProgram("terragrunt", "1.0.6", "terragrunt_"+hostPlatform, "the locked Terragrunt"))
	s.passes(".", append(export, s.bundle)...)
	files := digestsIn(s.bundle)
	s.passes(".", slices.Concat([]string{"sh", "-c", `umask 077; exec "$@"`, "sh"}, export, []string{s.bundle})...)
	if again := digestsIn(s.bundle); !maps.Equal(again, files) || len(files) != 2+2*9 { // three programs, five providers and the module
		t.Errorf("want two equal exports, each entry with a file and a stamp: %v, and %v", files, again)
	}

	before := digest.StatDir(s.bundle)
	s.passes(".", s.program, "--check-archives")
	for dir, want := range map[string]string{"live": "the locked tool", "others/0": "the older tool"} {
		if out := s.passes(dir, s.command("init")...).output; !strings.Contains(out, want) {
			t.Errorf("want %s in %s:\n%s", want, dir, out)
		}
	}
	if out := s.passes(".", s.program, "terragrunt", "--version").output; !strings.Contains(out, "the locked Terragrunt") {
		t.Errorf("another Terragrunt has run:\n%s", out)
	}
	demo := s.inBundle(s.contents[demoSource+"/1.0.0"])
	linked, _ := filepath.Glob(s.path(linkedDemo))
	if len(linked) != 1 || fsutil.RealPath(linked[0]) != fsutil.RealPath(demo) {
		t.Errorf("live has %q, want a link to %s", linked, demo)
	}
	h1, err := provider.HashDir(filepath.Dir(demo))
	s.must(err)
	if lock := s.read("live/" + stage.LockFile); !strings.Contains(lock, h1.String()) {
		t.Errorf("want %s in:\n%s", h1, lock)
	}
	if digest.StatDir(s.bundle) != before || fsutil.Exists(s.cacheDir("store")) || fsutil.Exists(s.cacheDir("checked-h1")) {
		t.Errorf("the commands have changed the bundle, unpacked or hashed: %q", fsutil.ListFiles(s.cacheDir("")))
	}
}

func TestDamagedUnpackedBundle(t *testing.T) {
	t.Parallel()
	s := newSite(t, provider.Terraform, idleTool)
	export := s.export("--unpacked", s.bundle)
	s.passes(".", export...)
	want := digestsIn(s.bundle)
	tool, demo := s.inBundle(string(idleTool)), s.inBundle(s.contents[demoSource+"/1.0.0"])
	for _, file := range []string{tool, demo, s.inBundle(s.contents[sourceNamed("net")+"/1.0.0"])} {
		intact := fsutil.Load(file)
		s.newJob()
		s.must(os.Remove(file))
		s.stops(store.ErrIncomplete, "live", s.command("init")...)
		s.exits(codeMissingArchive, s.program, "--check-archives")
		s.must(fsutil.Write(file, []byte(intact[1:]), 0o755))
		s.stops(store.ErrIncomplete, "live", s.command("init")...)
		s.must(fsutil.Write(file, []byte(intact), 0o755))
		s.passes("live", s.command("init")...)
	}
	s.must(os.Truncate(demo, 1))
	s.stops(store.ErrIncomplete, "live", s.command("plan")...)
	s.must(os.Chmod(tool, 0o644)) // the same error as with noexec
	s.stops(syscall.EACCES, "live", s.command("version")...)

	s.passes(".", export...)
	s.stops(syscall.EFBIG, ".", withFullDisk(export...)...)
	s.must(os.Truncate(filepath.Join(filepath.Dir(s.toolStamp), "package.zip"), 10))
	s.stops(store.ErrMismatch, ".", export...)
	if got := fsutil.ListFiles(filepath.Dir(s.bundle)); !maps.Equal(digestsIn(s.bundle), want) || len(got) != len(want) {
		t.Errorf("the failed exports have left %q, want %v", got, want)
	}
}

func TestThinExportNamesItsReplacement(t *testing.T) {
	t.Parallel()
	s := newSite(t, provider.Terraform, idleTool)
	dir := filepath.Join(t.TempDir(), "thin")
	export := s.export("--thin", "--repository_cache", s.bundle, dir)
	s.exits(codeInput, export...)
	said := s.passes(".", append([]string{"sh", "-c", `! "$@"`, "sh"}, export...)...).output
	if !strings.Contains(said, ".rules_tf_mirror/bin/with_mirror") || fsutil.Exists(dir) {
		t.Errorf("want the short command, and no bundle:\n%s", said)
	}
}

// Any program can lock a directory such as /tmp.
func TestExportNamesTheDirectoryThatItWaitsFor(t *testing.T) {
	t.Parallel()
	s := newSite(t, provider.Terraform, idleTool)
	parent := fsutil.RealPath(t.TempDir())
	release, err := fsutil.LockDir(t.Context(), parent, func() {})
	s.must(err)
	defer release()

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	export := s.export(filepath.Join(parent, "bundle"))
	cmd := exec.CommandContext(ctx, export[0], export[1:]...)
	cmd.Dir, cmd.Env = s.dir, s.env
	stderr, err := cmd.StderrPipe()
	s.must(err)
	s.must(cmd.Start())
	line, _ := bufio.NewReader(stderr).ReadString('\n')
	if files := fsutil.ListFiles(parent); !strings.Contains(line, parent) || len(files) > 0 {
		t.Errorf("got %q and the files %q, want a notice about %s and none", line, files, parent)
	}
	release()
	s.must(cmd.Wait())
}
