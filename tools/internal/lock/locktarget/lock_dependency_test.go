package locktarget_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/lock/locktarget"
)

// Files that terraform has written keep their versions. Where MODULE.bazel has no entry for one, the run names it.
func TestLockedVersions(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":>= 1.4")
	for _, version := range []string{"1.5.0", "1.6.0"} {
		w.provider(widget).Version(version, four)
	}
	w.build() // it selects the newest
	var paths []string
	for _, version := range []string{"1.4.0", "1.5.0"} {
		path := w.require(version, widget+":>= 1.4")
		w.writeFile(path, fmt.Sprintf("provider %q {\n  version = %q\n}\n", widget, version))
		paths = append(paths, path)
	}
	all := func(o *options) { o.DependencyLocks = paths }
	wantVersions := func(report *locktarget.LockReport, problems int, want ...string) {
		t.Helper()
		var got []string
		for _, path := range paths {
			file, err := lockfile.ReadDependencyLock(path, w.manifest.Tool)
			w.must(err)
			got = append(got, file.Entries[0].Version.String())
		}
		if !slices.Equal(got, want) || len(report.Problems) != problems {
			t.Errorf("locked %v, want %v; problems %q", got, want, report.Problems)
		}
	}
	report := w.run(all)
	wantVersions(report, 2, "1.4.0", "1.5.0")
	wantText(t, strings.Join(report.Problems, "\n"), `"`+widget+`:1.4.0"`, `"`+widget+`:1.5.0"`, "--upgrade="+widget)
	w.want(widget+":>= 1.4", widget+":1.4.0", widget+":1.5.0")
	wantVersions(w.run(all), 0, "1.4.0", "1.5.0")
	wantVersions(w.run(all, upgrade), 0, "1.6.0", "1.6.0")
}

// A root module keeps the version that its file has, as with terraform init. Another entry in MODULE.bazel changes it
// only if somebody wants an upgrade.
func TestKeptVersion(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, widget+":~> 1.4.0")
	w.provider(widget).Version("1.5.0", four)
	path := w.require("root", widget+":>= 1.4")
	of := func(o *options) { o.DependencyLocks = []string{path} }
	want := func(version string) {
		t.Helper()
		file, err := lockfile.ReadDependencyLock(path, w.manifest.Tool)
		w.must(err)
		if len(file.Entries) != 1 || file.Entries[0].Version.String() != version {
			t.Errorf("locked %+v, want %s", file.Entries, version)
		}
	}
	w.run(of)
	want("1.4.0")
	w.want(widget+":~> 1.4.0", widget+":1.5.0")
	w.run(of)
	want("1.4.0")
	w.wantDifferences(w.run(of, check))
	w.wantMoves(w.run(of, upgrade), "root "+widget+" 1.4.0 1.5.0")
	want("1.5.0")
	w.want(widget + ":~> 1.4.0") // the locked version is gone
	w.run(of)
	want("1.4.0")
	w.require("root", widget+":~> 1.5.0")
	w.want(widget+":~> 1.4.0", widget+":1.5.0")
	w.run(of)
	want("1.5.0")
}
