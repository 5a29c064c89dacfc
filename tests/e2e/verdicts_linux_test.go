package e2e

import (
	"encoding/json"
	"regexp"
	"strconv"
	"strings"

	"github.com/google/go-cmp/cmp"
)

// checkVerdicts commits one edit after another, and checks each with tflock and with the lock target. A pull request is checked against
// the commit before it. After a push, the base is the edited commit itself.
func (w hostedWorkspace) checkVerdicts() {
	const (
		versions = "live/locked.tfversions"
		demo     = terraformHost + "/acme/demo/1.1.0"
	)
	pullRequest, push := strings.TrimSpace(w.paste(".", "git rev-parse HEAD")), "HEAD"
	edit := func(name, old, new string) func() { return func() { w.replace(name, old, new) } }
	checksum := w.facts()["package/"+demo+"/"+hostPlatform()]["sha256"].(string)
	forgeChecksum := edit("MODULE.bazel.lock", checksum, strings.Repeat("e", 64))
	forgeHashes := func() {
		w.write(liveLock, regexp.MustCompile(`h1:[^"]+`).ReplaceAllString(w.read(liveLock), "h1:"+strings.Repeat("A", 43)+"="))
		w.replace(liveLock, checksum, strings.Repeat("e", 64))
	}
	for _, c := range []struct {
		name       string
		edit       func()
		base       string
		code       int
		needsBazel bool
	}{
		{"another resource", edit("live/main.tf", `"pet"`, `"cat"`), pullRequest, 0, false},
		{"a version that is not locked", edit(versions, "1.1.0", "1.0.0"), pullRequest, 1, false},
		{"a constraint that excludes the locked version", edit("live/main.tf", required("~> 1.0"), required("1.0.0")), pullRequest, 1, false},
		{"a new requirement", func() { w.write("new/main.tf", requiring([2]string{widget, "1.4.0"})) }, pullRequest, 1, false},
		{"providers.json with another version", edit("providers.json", "1.1.0", "1.0.0"), pullRequest, 1, true},
		{"providers.json without its entries", func() { w.write("providers.json", "[]\n") }, pullRequest, 1, false},
		{"a forged dependency lock", forgeHashes, pullRequest, 4, false},
		{"an outdated dependency lock", edit(liveLock, `"1.1.0"`, `"1.0.0"`), pullRequest, 4, false},
		{"a forged checksum", forgeChecksum, pullRequest, 1, false},
		{"a forged checksum in the base", forgeChecksum, push, 4, false},
		{"a forged URL in the base", edit("MODULE.bazel.lock", "releases."+acmeHost, "evil.example"), push, 0, false},
		{"a forged tier in the base", edit("MODULE.bazel.lock", `"community"`, `"official"`), push, 1, true}, // the extension resolves it again
		{"forged repositories", w.forgeRepositories, pullRequest, 1, false},
		{"forged repositories in the base", w.forgeRepositories, push, 1, false},
	} {
		c.edit()
		w.commitAll()
		args := []string{"--check", "--json", "--base=" + c.base}
		out, hasStarted := w.typeShort("code=0; tflock " + strings.Join(args, " ") + " || code=$?; printf %s $code")
		report, code := out[:len(out)-1], out[len(out)-1:]
		want := w.bazel("run", append([]string{"--lockfile_mode=off", "//:providers_lock", "--"}, args...)...)
		if code != strconv.Itoa(c.code) || want.ExitCode != c.code || hasStarted != c.needsBazel || !json.Valid([]byte(report)) {
			w.t.Errorf("%s: want exit code %d, and Bazel: %v. tflock has %s and %v, and the target %d:\n%s",
				c.name, c.code, c.needsBazel, code, hasStarted, want.ExitCode, want.Stderr)
		}
		if diff := cmp.Diff(want.Stdout, report); diff != "" {
			w.t.Errorf("%s: the reports differ (-Bazel +tflock):\n%s", c.name, diff)
		}
		w.paste(".", "git diff --exit-code; git reset --hard HEAD~")
	}
}

// forgeRepositories gives our extensions results without repositories. Bazel keeps the real ones in its output base.
func (w hostedWorkspace) forgeRepositories() {
	var hidden struct {
		ModuleExtensions map[string]map[string]map[string]any
	}
	w.must(json.Unmarshal(readFile(w.t, w.ws.OutputBase, "MODULE.bazel.lock"), &hidden))
	for _, entry := range hidden.ModuleExtensions {
		for _, result := range entry {
			result["generatedRepoSpecs"] = map[string]any{}
		}
	}
	w.editLockfile(func(lock, _ map[string]any) { lock["moduleExtensions"] = hidden.ModuleExtensions })
}
