package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

// hasLine reports whether providers.json has a line with a version.
func (w *team) hasLine(version string) bool {
	file, err := mirrorjson.Parse([]byte(w.read("providers.json")))
	w.must(err)
	return slices.ContainsFunc(file.Packages, func(p mirrorjson.Package) bool { return p.Version == version })
}

// newRolledBackTeam has tried 1.1.0 of a source in dev, and has returned to 1.0.0. The line of 1.1.0 is unused.
func newRolledBackTeam(t *testing.T, name string) *team {
	w := newTrialTeam(t, "main.tf", needs(name, "~> 1.0")+localBackend)
	w.commit()
	w.git("tag", "base")
	w.upgrade(name, "--root=//dev")
	w.upgrade(name+":1.0.0", "--root=//dev")
	w.expectSame("1.1.0 has a line", true, w.hasLine("1.1.0"))
	return w
}

func TestUnusedLineFailsNothing(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"widget", "net"} {
		for event, happen := range map[string]func(*team){
			"withdrawn": func(w *team) { w.withdraw(name, "1.1.0") },
			"excluded":  func(w *team) { w.excluded = []string{sourceNamed(name) + ":1.1.0"} },
		} {
			t.Run(name+"/"+event, func(t *testing.T) {
				w := newRolledBackTeam(t, name)
				w.commit()
				happen(w)
				w.lock(0, "--check")
				w.gate(0)
				w.lock(0, "--tree")
				w.lock(0, "--outdated")
				w.root("qa", name, ">= 1.0, < 2.0")
				w.relock()
				w.expect("qa", name+":1.0.0")
				w.relock("--refresh")
				w.expectSame("1.1.0 has a line", false, w.hasLine("1.1.0"))
				w.gate(0)
			})
		}
	}
}

// A later change could select such a package without a request.
func TestForgedUnusedLineFailsTheCheck(t *testing.T) {
	t.Parallel()
	const base = "--base=refs/tags/base"
	checksum := regexp.MustCompile(`[0-9a-f]{64}|h1:[^"]+`)
	for _, name := range []string{"widget", "net"} {
		t.Run(name, func(t *testing.T) {
			w := newRolledBackTeam(t, name)
			sound, committed := w.read(bazelLock), w.git("show", "HEAD:"+bazelLock)
			w.commit()
			w.lock(0, "--check", base)

			w.write(bazelLock, checksum.ReplaceAllStringFunc(sound, func(sum string) string {
				if strings.Contains(committed, sum) {
					return sum
				}
				return sum[:4] + "00000000" + sum[12:]
			}))
			w.commit()
			w.lock(codeDifference, "--check", base)

			w.withdraw(name, "1.1.0") // so nothing contradicts it
			w.lock(codeNetwork, "--check", base)
		})
	}
}

// The directories call different subdirectories of one repository. dev leaves the tag after prod.
func TestReplacedTagServesARollback(t *testing.T) {
	w := newGitTeam(t)
	w.repository.Tag("v1.1.0", w.push("first"))
	call := func(dir, subdir, ref string) {
		w.write(dir+"/main.tf", moduletest.Call("shared", sharedRepository+subdir+"?ref="+ref, "")+localBackend)
		w.lock(0)
		w.commit()
	}
	rollBack := func() {
		w.git("restore", "--source=good", "prod")
		w.gate(0)
		w.git("restore", "prod")
	}
	call("dev", "", "v1.0.0")
	call("prod", "//first", "v1.0.0")
	w.git("tag", "good")
	call("prod", "//first", "v1.1.0")
	rollBack()
	call("dev", "", "v1.1.0")

	w.source = sourceAt("v1.0.0")
	w.repository.Tag("v1.0.0", w.push("unseen"))
	w.lock(0, "--check")
	w.expectHeldBack(w.lock(0, "--upgrade", "--json"))
	w.expectSame("the commit of the unused tag", w.first, w.locked().Commit)
	rollBack()
}
