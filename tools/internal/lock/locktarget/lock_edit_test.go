package locktarget_test

import (
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
)

// Signers are those of the base: who deletes the lockfile and makes it anew gets no new first use.
func TestSignersOfTheBase(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":~> 1.0")
	w.run()
	base := w.commit()
	evil := registry.NewKey(registry.KeyOptions{Name: "Evil"})
	w.provider(widget).Version("1.5.0", four).Key(evil)
	w.write(emptyLock)
	w.build() // it knows nothing of the commit
	w.wantRows(w.run(checkSince(base)), "widget 1.5.0 refused: signer")

	// The root module may allow the signer. Then the new version is named, since the lockfile chose it.
	w.manifest.Policy.Signers = map[string][]string{widget: {evil.Fingerprint()}}
	report := w.run(checkSince(base))
	w.wantDifferences(report)
	w.wantMoves(report, "MODULE.bazel "+widget+" 1.4.0 1.5.0")
}

// A base without a lockfile verifies everything. One that is not there is an error with the command that fetches it.
func TestBaseWithoutLockfile(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":1.4.0")
	text := w.read(w.lockfile())
	w.write(text)
	w.must(os.Remove(w.lockfile()))
	w.writeFile(w.dir+"/README", "x")
	w.commit()
	w.write(text)
	w.run()
	report := w.run(checkSince("HEAD"))
	w.wantDifferences(report)
	if report.Asked != 1 {
		t.Errorf("%d versions were asked about, want 1", report.Asked)
	}
	if _, err := w.try(checkSince("refs/remotes/origin/main")); err == nil || !strings.Contains(err.Error(), "git fetch") {
		t.Errorf("error %v, want one with git fetch", err)
	}
	w.must(os.Rename(w.lockfile(), w.lockfile()+".other"))
	if err := os.Symlink(w.lockfile()+".other", w.lockfile()); err != nil {
		return // it needs a privilege on Windows
	}
	if _, err := w.try(checkSince("HEAD")); err == nil || !strings.Contains(err.Error(), "symbolic link") {
		t.Errorf("error %v, want one about the symbolic link", err)
	}
}
