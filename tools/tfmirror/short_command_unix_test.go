//go:build unix

package main

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/checkout/staleness"
	"rules_tf_mirror/tools/internal/serve/start/evaluation/evaluationtest"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/params"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// codeResumed is the exit code of a clone's script, which prints its arguments after a refusal.
const codeResumed = 77

// cloneBazel logs its command. It is busy while ~/busy exists. A build moves ~/download into the output base, and copies it to $CACHE.
const cloneBazel = `#!/bin/sh
[ "$1" != --noblock_for_lock ] || { [ ! -e ~/busy ] || exit 9; echo ~/base; exit 0; }
echo "$1" >>~/commands
[ "$1" != fetch ] || exit 0
[ "$1" != info ] || { echo "Using Bazel (corp)"; echo ~/base; exit 0; }
for word; do case $word in @@*) name=${word#@@}; name=${name%%//*} ;; esac; done
sum=$(basename ~/download/*)
[ -e ~/download/$sum ] || exit 0
if [ -n "$CACHE" ]; then cp ~/download/$sum/file "$CACHE/content_addressable/sha256/$sum/"; fi
mkdir -p ~/base/external && mv ~/download/$sum ~/base/external/$name && cd ~/base/external/$name && mv file package.zip &&
  echo "{\"sha256\": \"$sum\"}" >package.json
`

// clone is a checkout whose scripts become the helper. tools/installer tests those scripts, and tests/e2e both with Bazel.
type clone struct {
	*evaluationtest.Checkout
	home string
	env  []string
}

func newClone(t *testing.T) *clone {
	t.Parallel()
	c := &clone{Checkout: evaluationtest.New(t), home: fsutil.RealPath(t.TempDir())}
	c.env = isolate.Environ(c.home)
	c.Must(os.Symlink(testtools.Helper(t), c.Path("tfmirror"))) // it has no digest of its sources
	c.Append("MODULE.bazel", `use_extension("@rules_tf_mirror//tf:extensions.bzl", "tfmirror").local(binary = "//:tfmirror", platform = "`+
		thisPlatform+`")`)
	c.Write(c.home+"/script", `IFS='|'; echo "$*"; exit 77`)
	c.Write("live/main.tf", "")
	c.Write(c.home+"/local/tfmirror", "")
	testtools.WriteScript(t, c.home+"/bazel", cloneBazel)
	return c
}

// start returns the two outputs of a helper that must end with an exit code.
func (c *clone) start(code int, helper string, origin shortcommand.Origin, command ...string) (string, string) {
	c.Helper()
	request := []string{
		shortcommand.Flag, string(origin), c.Dir, c.home + "/local/tfmirror", c.home + "/bazel", "//:providers_lock",
		c.home + "/script",
	}
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(c.Context(), helper, append(request, command...)...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = c.Path("live"), c.env, &stdout, &stderr
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != code {
		c.Fatalf("%q: %v, want the exit code %d\n%s%s", command, err, code, &stdout, &stderr)
	}
	return stdout.String(), stderr.String()
}

// expect compares the output of a command, and returns its messages.
func (c *clone) expect(want string, command ...string) string {
	c.Helper()
	got, messages := c.start(0, testtools.Helper(c.TB), shortcommand.Kept, command...)
	if got != want+"\n" {
		c.Errorf("%q: got %q, want %q\n%s", command, got, want, messages)
	}
	return messages
}

// expectRefusal expects that the helper resumes the script in silence.
func (c *clone) expectRefusal(command ...string) {
	c.Helper()
	want := strings.Join(append([]string{"--refused-by-helper"}, command[1:]...), "|") + "\n"
	if got, messages := c.start(codeResumed, testtools.Helper(c.TB), shortcommand.Kept, command...); got != want || messages != "" {
		c.Errorf("%q: the script has got %q, after the messages %q", command, got, messages)
	}
}

func (c *clone) expectBazel(commands string) {
	c.Helper()
	if got := strings.Join(strings.Fields(fsutil.Load(c.home+"/commands")), " "); got != commands {
		c.Errorf("Bazel has run %q, want %q", got, commands)
	}
}

// withhold leaves an archive to Bazel.
func (c *clone) withhold(archive string) {
	c.Write(filepath.Join(c.home, "download", filepath.Base(filepath.Dir(archive)), "file"), fsutil.Load(archive))
	c.Must(os.Remove(archive))
}

// upgrade locks a release of Terraform that only Bazel can get.
func (c *clone) upgrade() {
	c.withhold(c.LockTool("terraform", "1.10.0"))
	c.Replace("tf.MODULE.bazel", "1.9.5", "1.10.0")
}

func TestShortCommandStartsNoBazel(t *testing.T) {
	c := newClone(t)
	c.expect("1.9.5 workspace a b", "terraform", "workspace", "a b")
	c.expect("1.9.5 version", "with_mirror", "--locked", "terraform", "version")
	c.expect(c.Dir, "with_mirror", "printenv", shortcommand.WorkspaceVariable)
	c.expectBazel("")
	c.start(codeNotRun, testtools.Helper(t), shortcommand.Kept, "tflint") // which is not locked
	c.start(codeNotRun, testtools.Helper(t), shortcommand.Kept, "with_mirror")
}

func TestPlanMovesALinkFromBazelsRepositoryToTheStore(t *testing.T) {
	c := newClone(t)
	c.Write("live/main.tf", `terraform {
  required_providers { widget = { source = "acme/widget" } }
}`)
	c.Write("live/.terraform.lock.hcl", `provider "`+evaluationtest.Widget+`" { version = "1.0.0" }`)
	inMirror := evaluationtest.Widget + "/1.0.0/" + thisPlatform
	link, earlier := c.Path("live/.terraform/providers/"+inMirror), c.home+"/external/widget/mirror/"+inMirror
	c.Write(c.home+"/external/widget/BUILD.bazel", "")
	c.Write(earlier+"/terraform-provider-widget", "")
	c.Must(errors.Join(os.MkdirAll(filepath.Dir(link), 0o755), os.Symlink(earlier, link)))
	for _, command := range []string{"output", "plan"} {
		c.start(0, testtools.Helper(t), shortcommand.Kept, "terraform", command)
		if target := fsutil.RealPath(link); strings.Contains(target, "/store/") != (command == "plan") {
			t.Errorf("after %s, the link leads to %s", command, target)
		}
	}
}

func TestShellOfTheShortWithMirrorGoesStale(t *testing.T) {
	c := newClone(t)
	exports, _ := c.start(0, testtools.Helper(t), shortcommand.Kept, "with_mirror", "--env=sh", "--locked")
	c.LockProvider(evaluationtest.Widget, "1.1.0")
	shell := exec.CommandContext(t.Context(), "sh", "-c", exports+"terraform version && terraform plan")
	shell.Dir, shell.Env = c.Path("live"), c.env
	out, err := shell.CombinedOutput()
	if err == nil || !strings.HasPrefix(string(out), "1.9.5") || !strings.Contains(string(out), "bin/with_mirror --env=sh --locked") {
		t.Errorf("want a version, and then the line that renews the shell: %v\n%s", err, out)
	}
}

// The runs that would ask a registry get flags that fail before any request.
func TestOnlyALockThatWritesStartsBazel(t *testing.T) {
	c := newClone(t)
	for flags, code := range map[string]int{
		"--tree": 0, "--table": 0, "--sbom": 0, "--help": 0, "--version": 0, "--check --base=HEAD~": codeResumed,
		"--why=absent": codeInput, "--misspelled": codeInput, "word": codeInput, "--outdated --prune": codeInput, "--check=a": codeInput,
		"": codeResumed, "--upgrade --json": codeResumed, "--dry-run --dry-run=false": codeResumed, "--tree=false": codeResumed,
		"--tree --merge-step=first": codeResumed, "--dry-run --like=a": codeInput,
	} {
		c.start(code, testtools.Helper(t), shortcommand.Kept, strings.Fields("tflock "+flags)...)
	}
	c.expectBazel("")
}

// The variable stands for the shim, which has started Terragrunt before the lock changes.
func TestUnitOutlivesAChangeOfTheLock(t *testing.T) {
	const gadget = "registry.terraform.io/acme/gadget"
	for name, each := range map[string]struct {
		pull   func(*clone)
		goesOn bool
	}{
		"another provider":            {func(c *clone) { c.LockProvider(gadget, "1.0.0") }, true},
		"another directory's version": {func(c *clone) { c.LockProvider(evaluationtest.Widget, "1.1.0") }, true},
		"its own version": {func(c *clone) {
			c.LockProvider(evaluationtest.Widget, "1.1.0")
			c.Replace("live/locked.tfversions", "1.0.0", "1.1.0")
		}, false},
		"its checksum": {func(c *clone) {
			sum := filepath.Base(filepath.Dir(c.LockProvider(evaluationtest.Widget, "1.0.0")))
			c.Write("MODULE.bazel.lock", strings.ReplaceAll(fsutil.Load(c.Path("MODULE.bazel.lock")), sum, strings.Repeat("a", 64)))
		}, false},
		"Terraform": {func(c *clone) { c.LockTool("terraform", "1.10.0") }, false},
		"a directory without a block": {func(c *clone) {
			c.LockProvider(gadget, "1.0.0")
			c.Must(os.Remove(c.Path("live/locked.tfversions")))
		}, false},
		"a conflict": {func(c *clone) { c.Append("providers.json", "\n<<<<<<< ours\n=======\n>>>>>>> theirs") }, false},
	} {
		t.Run(name, func(t *testing.T) {
			c := newClone(t)
			c.Write("live/main.tf", "terraform {\n  required_providers { widget = { source = \"acme/widget\" } }\n}\n")
			recordstest.Write(t, c.Path("live"), recordstest.Provider(evaluationtest.Widget, "1.0.0"))
			exports, _ := c.start(0, testtools.Helper(t), shortcommand.Kept, "with_mirror", "--env=sh")
			each.pull(c)
			shell := exec.CommandContext(t.Context(), "sh", "-c", exports+"TFMIRROR_TERRAGRUNT_DIR=$PWD terraform apply")
			shell.Dir, shell.Env = c.Path("live"), c.env
			out, err := shell.CombinedOutput()
			if (err == nil) != each.goesOn || strings.Contains(string(out), staleness.ErrStale.Error()) == each.goesOn {
				t.Errorf("got %v:\n%s", err, out)
			}
		})
	}
}

func TestShortCommandResumesItsScript(t *testing.T) {
	c := newClone(t)
	c.Replace("providers.json", "1.0.0", "1.1.0")
	c.expectRefusal("terraform", "plan", "", "b c")
	c.Replace("providers.json", "1.1.0", "1.0.0")
	c.start(codeResumed, testtools.Helper(t), shortcommand.Outdated, "terraform", "plan")
}

func TestStartOfBazelHasOneReason(t *testing.T) {
	c := newClone(t)
	c.Append(".bazelrc", "common --override_module=rules_tf_mirror=/a")
	for _, variable := range []string{"CI=true", shortcommand.ActionVariable + "=1"} {
		c.env = isolate.Environ(c.home, variable)
		for _, command := range [][]string{{"terraform", "plan"}, {"tflock", "--tree"}} {
			_, messages := c.start(codeResumed, testtools.Helper(t), shortcommand.Kept, command...)
			if strings.Count(messages, "\n") != 1 || !strings.Contains(messages, "--override_module") {
				t.Errorf("%q with %s: want a line that names the option, got %q", command, variable, messages)
			}
		}
	}
}

func TestActionsLearnWhetherTheirCacheIsComplete(t *testing.T) {
	c := newClone(t)
	check := func(code int, cache string) {
		c.env = isolate.Environ(c.home, shortcommand.ActionVariable+"=1", shortcommand.CacheVariable+"="+cache)
		c.start(code, testtools.Helper(t), shortcommand.Kept, "with_mirror", "--check-archives")
	}
	check(0, c.Cache)
	check(codeResumed, c.home)
	c.withhold(c.LockProvider(evaluationtest.Widget, "1.0.0"))
	check(codeResumed, c.Cache)
	c.expectBazel("")
}

func TestBazelDownloadsWhatTheCacheLacks(t *testing.T) {
	for name, each := range map[string]struct {
		isDamaged, hasCache bool
		commands            string
	}{
		"a missing archive":       {false, true, "build"},
		"a replaced archive":      {true, true, "build"},
		"a cache that is unknown": {true, false, "build info"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newClone(t)
			archive := c.LockTool("terraform", "1.9.5")
			c.withhold(archive)
			if each.isDamaged {
				c.Write(archive, fsutil.Load(c.LockTool("terraform", "6.6.6")))
			}
			if each.hasCache {
				c.env = append(c.env, "CACHE="+c.Cache)
			}
			c.expect("1.9.5 version", "terraform", "version")
			c.expect("1.9.5 version", "terraform", "version")
			c.expectBazel(each.commands)
			copies, _ := filepath.Glob(c.home + "/base/external/*/package.zip")
			inCache, _ := os.Stat(archive)
			inRepository, err := os.Stat(strings.Join(copies, ""))
			if c.Must(err); os.SameFile(inCache, inRepository) != each.hasCache {
				t.Errorf("want that %s and %s are one file: %t", archive, copies, each.hasCache)
			}
		})
	}
}

// Bazel puts nothing into its cache for a repository that it has already.
func TestBazelIsForcedToRefillItsCache(t *testing.T) {
	c := newClone(t)
	c.withhold(c.LockTool("terraform", "1.9.5"))
	c.expect("1.9.5 version", "terraform", "version")
	c.Must(os.RemoveAll(c.home + "/.cache"))
	c.Must(os.RemoveAll(c.home + "/Library"))
	c.expect("1.9.5 version", "terraform", "version")
	c.expectBazel("build info build info fetch")
}

func TestLastResultStaysUntilItsProgramsAreReplaced(t *testing.T) {
	c := newClone(t)
	c.LockTool("tflint", "0.63.0")
	c.Download(`tflint_version = "0.63.0"`)
	c.expect("0.63.0 x", "tflint", "x")
	c.withhold(c.LockTool("tflint", "0.64.0"))
	c.Download(`tflint_version = "0.64.0"`)
	c.expect("1.9.5 version", "terraform", "version")
	c.env = append(c.env, "COMP_LINE=tflint")
	c.expect("0.63.0 x", "tflint", "x")
}

// A limit of zero bytes lets no file be written, but directories can still be made, as on some full disks.
func TestStateIsReadableOnAFullDiskAfterAPull(t *testing.T) {
	c := newClone(t)
	c.expect("1.9.5 version", "terraform", "version")
	c.Append("providers.json", "")
	limited := c.home + "/limited"
	testtools.WriteScript(t, limited, "#!/bin/sh\nulimit -f 0; exec "+shell.Word(testtools.Helper(t))+` "$@"`)
	for _, command := range []string{"output", "state pull", "fmt"} {
		if out, _ := c.start(0, limited, shortcommand.Kept, strings.Fields("terraform "+command)...); out != "1.9.5 "+command+"\n" {
			t.Errorf("%s: got %q", command, out)
		}
	}
	c.start(codeNotRun, limited, shortcommand.Kept, "terraform", "apply")
}

func TestEditorsDoNotWaitForADownload(t *testing.T) {
	c := newClone(t)
	c.expect("1.9.5 fmt", "terraform", "fmt")
	c.upgrade()
	c.expect("1.9.5 -chdir=.. fmt", "terraform", "-chdir=..", "fmt")
	c.env = append(c.env, "COMP_LINE=terraform")
	c.expect("1.9.5 x", "terraform", "x")
	c.Must(os.RemoveAll(c.home + "/local"))
	c.expectRefusal("terraform", "x")
	c.expectBazel("")
	c.env = append(c.env, "COMP_LINE=")
	c.expect("1.10.0 fmt", "terraform", "fmt")
}

func TestUrgentCommandDoesNotWaitForADownloadWhileBazelIsBusy(t *testing.T) {
	c := newClone(t)
	c.expect("1.9.5 version", "terraform", "version")
	c.upgrade()
	c.Write(c.home+"/busy", "")
	c.expect("1.9.5 output", "terraform", "output")
	c.expectBazel("")
	c.expect("1.10.0 workspace", "terraform", "workspace")
}

func TestEvaluatedResultServesDuringAConflict(t *testing.T) {
	const conflict = "\n<<<<<<< a\n=======\n>>>>>>> b\n"
	for name, damage := range map[string]func(*clone){
		"MODULE.bazel":        func(c *clone) { c.Append("MODULE.bazel", conflict) },
		"providers.json":      func(c *clone) { c.Append("providers.json", conflict) },
		"the lock file":       func(c *clone) { c.Append("MODULE.bazel.lock", conflict) },
		"a cut-off lock file": func(c *clone) { c.Replace("MODULE.bazel.lock", "\n}", "") },
		"an empty lock file":  func(c *clone) { c.Write("MODULE.bazel.lock", "") },
	} {
		t.Run(name, func(t *testing.T) {
			c := newClone(t)
			c.expect("1.9.5 version", "terraform", "version")
			damage(c)
			if messages := c.expect("1.9.5 force-unlock 1", "terraform", "force-unlock", "1"); strings.Count(messages, "\n") != 1 {
				t.Errorf("want one note, got %q", messages)
			}
			if messages := c.expect("1.9.5 version", "terraform", "version"); messages != "" {
				t.Errorf("a prompt shows %q", messages)
			}
			c.expectRefusal("terraform", "plan")
			c.expectRefusal("with_mirror", "terraform", "output")
		})
	}
}

func TestAnswerOfBazelBecomesTheLastResult(t *testing.T) {
	c := newClone(t)
	c.Append(".bazelrc", "common --override_module=rules_tf_mirror=/a")
	target, tool := c.home+"/execroot/with_mirror", c.home+"/terraform"
	testtools.WriteScript(t, tool, "#!/bin/sh\necho built \"$@\"\n")
	c.Must(fsutil.SaveJSON(target+params.Suffix, map[string]any{"args": []string{"with-mirror", "--tool", "terraform", "--program", tool}}))
	c.Must(os.Symlink(testtools.Helper(t), target))
	c.expectRefusal("terraform", "version")
	if out, _ := c.start(0, target, shortcommand.Built, "terraform", "version"); out != "built version\n" {
		t.Errorf("got %q", out)
	}
	c.expect("built version", "terraform", "version")
	c.expectRefusal("terraform", "output")
	c.Append("tf.MODULE.bazel", "")
	c.expectRefusal("terraform", "version")
	c.expect("built fmt", "terraform", "fmt")
	c.Must(os.Remove(tool))
	c.expectRefusal("terraform", "fmt")
}

func TestProgramGetsTheCallersShellOptions(t *testing.T) {
	if !fsutil.Exists("/proc/self/environ") {
		t.Skip("only Linux keeps the variables that Bash has replaced")
	}
	c := newClone(t)
	c.env = append(c.env, "TFMIRROR_CALLER_BASHOPTS=nullglob", "BASHOPTS=execfail")
	c.expect("nullglob", "with_mirror", "printenv", "BASHOPTS")

	// The wrapper of an open shell is a Bash script too.
	l := newLaptop(t, "terraform", "/bin/cat")
	exports, _ := l.run(0, "--env=sh")
	got := l.shell(exports + "env SHELLOPTS=pipefail terraform /proc/self/environ")
	if !strings.Contains("\x00"+got, "\x00SHELLOPTS=pipefail\x00") {
		t.Errorf("got %q", got)
	}
}
