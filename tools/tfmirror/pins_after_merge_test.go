package main

import "testing"

// A new directory does not get the provider that the other side has upgraded, even if a module's next release changes its constraint.
func TestUpgradeOnAMergeCommitKeepsTheVersionOfANewDirectory(t *testing.T) {
	t.Parallel()
	for flag, want := range map[string]string{"--upgrade": "1.1.0", "--upgrade=" + sourceNamed("net"): "1.0.0"} {
		t.Run(want, func(t *testing.T) {
			w := newTeam(t)
			w.write("BUILD.bazel", patternRule)
			w.publish("widget", "1.0.0")
			w.publish("net", "1.0.0", needs("widget", "< 9.0"))
			w.root("dev", "widget", ">= 1.0", "net", "~> 1.0")
			w.root("other", "widget", ">= 1.0, < 8.0")
			w.lock(0)
			w.commit()
			w.publish("widget", "1.1.0")
			w.diverge(func() { w.upgrade("widget", "--root=//dev") }, func() {
				w.root("new", "widget", ">= 1.0", "net", "~> 1.0")
				w.lock(0)
			})
			w.git("merge", "main")
			w.lock(0, "--check")
			w.expect("new", "net:1.0.0 widget:1.0.0")

			w.publish("net", "1.1.0", needs("widget", "< 8.0"))
			w.relock(flag)
			w.expect("new", "net:1.1.0 widget:"+want)
		})
	}
}

func TestMergeCommitWithTheOtherSidesFilesKeepsThePinOfANewDirectory(t *testing.T) {
	w := newLinearTeam(t)
	w.diverge(func() {
		w.root("qa", "widget", "~> 1.0")
		w.upgrade("widget", "--root=//qa")
	}, func() { w.callNet("prod") })
	_, _ = w.tryGit("merge", "--no-commit", "main") // the files may conflict
	w.git("checkout", "main", "--", bazelLock, "providers.json")
	w.commit()
	w.relock()
	w.expect("qa", "widget:1.1.0")
}
