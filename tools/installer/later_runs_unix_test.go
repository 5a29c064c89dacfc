//go:build unix

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

func (f *fixture) scriptOf(name string) string { return filepath.Join(f.dir, shortcommand.Dir, name) }

// expectSwitched expects that the script of the former tool fails and names the locked one, which has a working script.
func (f *fixture) expectSwitched(former, locked string) {
	f.Helper()
	run := func(variables ...string) string {
		var stderr strings.Builder
		cmd := exec.CommandContext(f.Context(), "sh", f.scriptOf(former), "-version") // as Terragrunt probes for it
		cmd.Env, cmd.Stderr = isolate.Environ(f.TempDir(), variables...), &stderr
		stdout, _ := cmd.Output()
		f.equal("exit code of "+former, 1, cmd.ProcessState.ExitCode())
		f.equal("standard output", "", string(stdout))
		return stderr.String()
	}
	f.equal("names "+locked, true, strings.Contains(run(), " "+locked+" "))
	f.equal("inside with_mirror", run(), run(shortcommand.WorkspaceVariable+"="+f.dir))
	f.equal("after the Tab key", "", run("COMP_LINE="+former))
	f.equal("commands", []string{"terraform", "terragrunt", "tfdeploy", "tflock", "tofu", "with_mirror"}, f.shortCommands())

	working := shortCommand(locked)
	f.equal("the script of "+locked, string(working.content), f.files()[working.name])
}

func TestSwitchOfToolLeavesAFailingScript(t *testing.T) {
	f := newFixture(t, nil)
	f.install("--terraform")
	f.install("--tofu", "--version=1.11.5")
	f.expectSwitched("terraform", "tofu")
	f.install("--terraform", "--version=1.16.7")
	f.expectSwitched("tofu", "terraform")

	f.must(os.Remove(f.scriptOf("tofu")))
	f.install()
	f.equal("commands after a deletion", []string{"terraform", "terragrunt", "tfdeploy", "tflock", "with_mirror"}, f.shortCommands())
}

func TestRepositoryOfOpenTofuGetsNoScriptForTerraform(t *testing.T) {
	f := newFixture(t, nil)
	f.install("--tofu")
	f.equal("commands", []string{"terragrunt", "tfdeploy", "tflock", "tofu", "with_mirror"}, f.shortCommands())
}

func TestFirstUnitIgnoresTerragruntsDirectories(t *testing.T) {
	generated := files{"live/.terragrunt-cache/a/main.tf": "", "live/.terragrunt-stack/a/terragrunt.hcl": ""}
	for name, isEarlier := range map[string]bool{"a new installation": false, "an earlier one, without the script": true} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, files{"main.tf": ""})
			f.install()
			if isEarlier {
				f.must(os.Remove(f.scriptOf("terragrunt")))
				f.write(f.dir, files{".gitignore": ""})
				f.install()
			}
			f.tracked()
			f.must(exec.Command("git", "-C", f.dir, "add", "--all").Run())
			f.write(f.dir, files{"live/terragrunt.stack.hcl": ""})
			f.write(f.dir, generated)
			f.equal("commands", []string{"terraform", "terragrunt", "tfdeploy", "tflock", "with_mirror"}, f.shortCommands())
			f.equal("Git takes generated files", false, slices.ContainsFunc(f.tracked(), func(name string) bool {
				_, isGenerated := generated[name]
				return isGenerated
			}))

			f.write(f.dir, files{".gitignore": strings.ReplaceAll(f.text(".gitignore"), stackDir+"/\n", "")})
			f.install()
			f.equal("a deleted line returns", false, strings.Contains(f.text(".gitignore"), stackDir))
		})
	}
}

func TestRunWithoutChangesAdvisesNoCommand(t *testing.T) {
	f := newFixture(t, nil)
	advises := func(args ...string) bool { return strings.Contains(f.install(args...), "    tflock\n") }
	f.equal("the first run", true, advises())
	f.equal("before the first lock", true, advises())
	f.write(f.dir, files{"MODULE.bazel.lock": "{}"})
	f.equal("after it", false, advises())
	f.equal("after a change", true, advises("--version=1.9.5"))
}

func TestNextCommands(t *testing.T) {
	f, other := newFixture(t, nil), newFixture(t, nil)
	afterCd := func(f *fixture) []string {
		_, commands, _ := strings.Cut(f.install(), "\n    cd ")
		return strings.Split(strings.TrimSpace(commands), "\n    ")[1:]
	}
	both := []string{"source .rules_tf_mirror/activate", "tflock"}
	f.equal("without the scripts on PATH", both, afterCd(f))
	t.Setenv("PATH", filepath.Dir(f.scriptOf(lockCommand))+":"+os.Getenv("PATH"))
	f.equal("with them", []string{"tflock"}, afterCd(f))
	f.equal("with those of another repository", both, afterCd(other))
	t.Setenv(shortcommand.WorkspaceVariable, f.dir)
	f.equal("inside with_mirror", []string{"bazel run //:providers_lock"}, afterCd(f))
}
