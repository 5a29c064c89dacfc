package main

import (
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

// A directory without a backend that nothing calls may be a root module with a local state, so it gets its versions back too.

func TestDirectoryWithoutABackendGetsItsVersionsBack(t *testing.T) {
	t.Parallel()
	for dir := range versionOfEnvironment {
		for _, name := range []string{dir, dir + "/net.tf"} {
			t.Run(name, func(t *testing.T) {
				w := newAheadTeam(t)
				w.replace("dev/main.tf", localBackend, "")
				w.replace("prod/main.tf", localBackend, "")
				w.lockAndCommit()
				w.remove(name)
				w.lockAndCommit()
				w.git("checkout", "HEAD^", "--", name)
				w.relock()
				for dir, version := range versionOfEnvironment {
					w.expectWidgetAndNet(dir, version)
				}
			})
		}
	}
}

// A branch's commit lasts only while the directory calls that branch.
func TestDirectoryWithoutABackendReturnsToTheTip(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	for dir, want := range map[string]string{"dev": "dev:untried prod:old", "prod": "dev:tried prod:untried"} {
		t.Run(dir, func(t *testing.T) {
			w := newSplitBranchTeam(t)
			call := moduletest.Call("shared", w.source, "")
			w.write("dev/main.tf", call)
			w.write("prod/main.tf", call)
			w.lockAndCommit()
			w.write(dir+"/main.tf", "")
			w.lockAndCommit()
			w.write(dir+"/main.tf", call)
			w.relock()
			w.expectCommits(want)
		})
	}
}

// prod has followed an upgrade through the library, which has lost its only caller since.
func TestAbandonedLibraryIsNoRootModule(t *testing.T) {
	w := newAheadTeam(t)
	call := w.read("prod/net.tf")
	w.write("library/net.tf", call)
	w.lockAndCommit()
	w.write("prod/net.tf", callLibrary)
	w.lockAndCommit()
	w.lockAndCommit("--upgrade")
	w.write("prod/net.tf", call)
	w.relock()
	w.expectOnlyVersion("prod", "net", "1.2.0")
}

// The library had a pin, because it followed dev.
func TestAbandonedLibraryWithAPinIsNoRootModule(t *testing.T) {
	testtools.Long(t)
	w := newSplitBranchTeam(t)
	call := moduletest.Call("shared", w.source, "")
	w.write("library/main.tf", call)
	for _, dir := range []string{"dev", "prod"} {
		w.write(dir+"/main.tf", callLibrary+localBackend)
		w.lockAndCommit()
	}
	w.lockAndCommit("--upgrade")
	w.write("dev/main.tf", call+localBackend)
	w.write("prod/main.tf", call+localBackend)
	w.relock()
	w.expectCommits("dev:untried library:untried prod:untried")
}

// The base lists the call only under the library, which now looks like a root module without a backend.
func TestDowngradeWhileLeavingALibraryIsForbidden(t *testing.T) {
	w := newAheadTeam(t)
	call := w.read("prod/net.tf")
	w.remove("dev")
	w.write("library/net.tf", call)
	w.write("prod/net.tf", callLibrary)
	w.lockAndCommit("--upgrade")
	w.write("prod/net.tf", call)
	w.relock("--upgrade="+sourceNamed("net")+":1.0.0", "--root=//prod")
	w.gate(codeDifference)
}

// mirror_json is not rewritten when prod starts to call a library that it lists already, so no record shows that the library had a caller.
func TestLibraryWhoseCallerIsNotRecordedIsNoRootModule(t *testing.T) {
	w := newAheadTeam(t)
	call := w.read("prod/net.tf")
	w.remove("dev")
	w.lockAndCommit()
	w.write("library/net.tf", call)
	w.lockAndCommit()
	w.remove("prod/net.tf")
	w.lockAndCommit()
	w.write("prod/net.tf", callLibrary)
	w.lockAndCommit()
	w.lockAndCommit("--upgrade")

	w.write("prod/net.tf", call)
	w.relock()
	w.expectOnlyVersion("prod", "net", "1.2.0")
	w.relock("--upgrade="+sourceNamed("net")+":1.0.0", "--root=//prod")
	w.gate(codeDifference)
}
