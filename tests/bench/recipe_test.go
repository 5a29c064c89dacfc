package bench

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
)

// recipe has the scripts of the manual's workflow that gives each job several roots.
type recipe struct {
	settings string // writes ~/.bazelrc
	build    string // writes $RUNNER_TEMP/roots
	plan     string
}

func readRecipe(t testing.TB) recipe {
	page, err := os.ReadFile("../../docs/targets/testing-in-ci.md")
	if err != nil {
		t.Fatal(err)
	}
	step := func(id string) string {
		match := regexp.MustCompile(`- id: ` + id + `\b.*\n(?: {8}\w.*\n)*? {8}run: \|\n((?: {10}.*\n)+)`).FindSubmatch(page)
		if match == nil {
			t.Fatalf("docs/targets/testing-in-ci.md has no step %q with a script", id)
		}
		return string(match[1])
	}
	return recipe{settings: step("settings"), build: step("build"), plan: step("plan")}
}

// Each root is planned by one job. A job without a root must not call plan, which would take all.
func TestRecipeDividesRoots(t *testing.T) {
	if _, err := exec.LookPath("jq"); err != nil || runtime.GOOS != "linux" {
		t.Skip("needs jq, and the Bash of a Linux runner")
	}
	dir := t.TempDir()
	testtools.WriteScript(t, filepath.Join(dir, "roots"), `#!/bin/sh
if [ "$1" = list ]; then echo "$LIST"; else printf '%s,' "$@"; fi
`)
	const plan = "plan,--lock=false,--changed=refs/remotes/origin/main,"
	const three = `{"layers": [[{"label": "//a:tf"}, {"label": "//b c:tf"}], [{"label": "//d:tf"}]]}`
	for _, c := range []struct{ list, job, jobs, want string }{
		{three, "0", "2", plan + "//a:tf,//d:tf,"},
		{three, "1", "2", plan + "//b c:tf,"},
		{three, "3", "4", ""},
		{`{"layers": []}`, "0", "2", ""},
	} {
		cmd := exec.CommandContext(t.Context(), "bash", "-eo", "pipefail", "-c", readRecipe(t).plan)
		cmd.Env = append(os.Environ(), "RUNNER_TEMP="+dir, "GITHUB_BASE_REF=main", "LIST="+c.list, "JOB="+c.job, "JOBS="+c.jobs)
		if out, err := cmd.CombinedOutput(); err != nil || string(out) != c.want {
			t.Errorf("%+v: got %q, %v", c, out, err)
		}
	}
}
