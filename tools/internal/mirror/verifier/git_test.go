package verifier_test

import (
	"crypto/sha256"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
)

// The tests of this file cover the few steps of the verifier that start Git.

// repository returns a Git repository of the fake registry, and lets Git reach it.
func (w *workspace) repository() *registry.Repository {
	for _, assignment := range w.reg.Env() {
		name, value, _ := strings.Cut(assignment, "=")
		w.t.Setenv(name, value)
	}
	return w.reg.Host("github.com").Repository("acme/base")
}

func TestMovedTag(t *testing.T) {
	const tagged = "git::https://github.com/acme/base.git?ref=v1.0.0"
	w := newWorkspace(t)
	repository := w.repository()
	commit := repository.Commit(registry.Files{"main.tf": ""})
	repository.Tag("v1.0.0", commit)
	w.publishArchive("")
	w.call(tagged, archive)
	w.lockAndCommit()
	repository.Tag("v1.0.0", repository.Commit(registry.Files{"main.tf": "# other"}))
	report := w.run(upgrade)
	w.wantRows(report, "base.git?ref=v1.0.0 "+commit+" verified", "base.tar.gz  verified")
	w.wantWarnings(report, commit)
	w.wantWritten(report)
	if len(report.MovedTags) != 1 || fact.KindOf(report.MovedTags[tagged]) != fact.ContentChanged {
		t.Errorf("moved tags: %v", report.MovedTags)
	}
}

// An earlier release hashed a link in an archive as Git checks it out, and not as the tools unpack it.
func TestRepairedArchive(t *testing.T) {
	w := newWorkspace(t)
	files, repository := registry.Files{"main.tf": "#", "more.tf@": "main.tf"}, w.repository()
	inGit := "git::" + repository.URL() + "?ref=" + repository.Commit(files)
	w.call(inGit)
	checkedOut, _, err := w.run(check).Facts.ModulePackage(inGit)
	w.must(err)
	w.reg.Host("files.acme.dev").File("/base.tar.gz", files.TarGz())
	sum := fmt.Sprintf("%x", sha256.Sum256(files.TarGz()))
	w.record(fact.Facts{archiveKey: fact.Encode(fact.ModulePackage{
		DownloadURL: archive, Type: "tar.gz", SHA256: sum, Content: checkedOut.Content,
	})})
	w.call(archive)
	w.wantWarnings(w.run(), archive)
	w.wantWarnings(w.run())
}

// After a conflict in the lockfile, the user takes one side. A lock gives other extensions the changes of the other side too.
func TestConflictInOtherExtensions(t *testing.T) {
	t.Parallel()
	conflict := func(w *workspace, ours, theirs string) {
		git := func(input string, args ...string) string {
			cmd := exec.Command("git", args...)
			cmd.Dir, cmd.Stdin = w.dir, strings.NewReader(input)
			out, err := cmd.Output()
			w.must(err)
			return strings.TrimSpace(string(out))
		}
		git("", "init", "--quiet")
		base, entries := w.read(w.lockfile()), ""
		for i, value := range []string{"<&>", ours, theirs} {
			id := git(strings.Replace(base, "<&>", value, 1), "hash-object", "-w", "--stdin")
			entries += fmt.Sprintf("100644 %s %d\tMODULE.bazel.lock\n", id, i+1)
		}
		git(entries, "update-index", "--index-info")
		w.write(strings.Replace(base, "<&>", ours, 1))
	}
	stories{
		"their change is written, although no fact of ours changes": func(w *workspace) {
			want := strings.Replace(w.read(w.lockfile()), "<&>", "theirs", 1)
			conflict(w, "<&>", "theirs")
			w.wantWarnings(w.run())
			if diff := cmp.Diff(want, w.read(w.lockfile())); diff != "" {
				w.t.Errorf("(-want +got):\n%s", diff)
			}
		},
		"a change of both sides is named": func(w *workspace) {
			conflict(w, "ours", "theirs")
			w.wantWarnings(w.run(), "@@other+//:x.bzl%x")
		},
	}.run(t, locked)
}
