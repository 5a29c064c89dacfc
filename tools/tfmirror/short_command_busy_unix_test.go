//go:build unix

package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/params"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// askedBazel is busy while ~/busy exists. It fails in another way if it would have waited.
const askedBazel = `#!/bin/sh
echo asked >>"$HOME/asked"
case " $* " in *" --noblock_for_lock "*) ;; *) exit 2;; esac
[ ! -e "$HOME/busy" ] || exit 9
`

// newBusyClone has Bazel's last result, after which only Bazel can read MODULE.bazel, and a build has begun. Its Terragrunt runs the
// script in $HOOK. The function runs a short command, and returns what the locked program has printed.
func newBusyClone(t *testing.T) (*clone, func(code int, command string) string) {
	l := newClone(t)
	own, target, index := t.TempDir(), l.home+"/execroot/with_mirror", l.home+"/execroot/index.json"
	testtools.WriteScript(t, l.home+"/bazel", askedBazel)
	testtools.WriteScript(t, own+"/terraform", "#!/bin/sh\necho \"$@\"\n")
	testtools.WriteScript(t, own+"/terragrunt", "#!/bin/sh\nhook=$HOOK; unset HOOK; eval \"$hook\"\n")
	l.Write(index, `{"deferred": {"modules": [{"source": "git::https://example.com/a.git"}]}}`)
	l.Write(l.home+"/server/server.pid.txt", "1")
	l.Write(l.home+"/busy", "")
	l.env = append(l.env, "PATH="+own+":"+os.Getenv("PATH"))
	args := []string{"with-mirror", "--tool", "terraform", "--program", own + "/terraform", "--index", index, "--mirror-json=providers.json"}
	l.Must(fsutil.SaveJSON(target+params.Suffix, map[string]any{"args": args}))
	l.Must(os.Symlink(testtools.Helper(t), target))
	l.start(0, target, shortcommand.Built, "terraform", "version")
	l.Append("MODULE.bazel", "later()")
	return l, func(code int, command string) string {
		t.Helper()
		out, _ := l.start(code, testtools.Helper(t), shortcommand.Kept, strings.Fields(command)...)
		return out
	}
}

func TestOnlyUrgentCommandsUseTheLastResultWhileBazelIsBusy(t *testing.T) {
	l, repeat := newBusyClone(t)
	for _, command := range []string{
		"terraform plan", "terraform apply output", "terraform init", "terraform state push a", "terraform state rm list", "terraform",
		"terraform -chdir output apply", "terraform workspace new a", "terragrunt apply", "terragrunt run --all -- plan",
		"terragrunt --working-dir output apply", "terragrunt exec -- output", "tofu output",
	} {
		repeat(codeResumed, command)
	}
	if fsutil.Exists(l.home + "/asked") {
		t.Error("a command that waits anyway has asked whether Bazel is busy")
	}
	for _, command := range []string{
		"terraform force-unlock -force a", "terraform -chdir=live state list", "terraform state pull", "terraform output -json",
		"terraform version", "terraform -version", "terragrunt force-unlock a", "terragrunt run --all -- output", "terragrunt --version",
	} {
		repeat(0, command)
	}

	l.Write("providers.json", `["acme/other"]`)
	repeat(0, "terraform force-unlock a")
	repeat(0, "terragrunt --version")
	repeat(codeResumed, "terragrunt force-unlock a")

	l.Must(os.Remove(l.home + "/busy"))
	repeat(codeResumed, "terraform force-unlock a")

	l.Must(os.Remove(l.home + "/asked"))
	l.Must(os.RemoveAll(l.home + "/server"))
	if repeat(codeResumed, "terraform force-unlock a"); fsutil.Exists(l.home + "/asked") {
		t.Error("the question has started a server")
	}
}

func TestTerragruntWaitsIfOnlyTheFactsHaveChanged(t *testing.T) {
	l, repeat := newBusyClone(t)
	l.Write("MODULE.bazel.lock", `{"facts": {"`+teamExtension+`": {"module/git::https://example.com/b.git?ref=v2.0.0": {"commit": "abc"}}}}`)
	repeat(codeResumed, "terragrunt output")
	repeat(0, "terraform output")
}

func TestOnlyUrgentCommandsUseTheLastResultIfTheLockFileIsCutOff(t *testing.T) {
	l, repeat := newBusyClone(t)
	l.Must(os.Remove(l.home + "/busy"))
	l.Write("MODULE.bazel.lock", "{\n  \"facts\": {")
	for _, name := range []string{"terraform", "terragrunt"} {
		repeat(0, name+" force-unlock a")
		repeat(codeResumed, name+" plan")
	}
}

func TestOnlyUrgentCommandsUseTheLastResultDuringAConflict(t *testing.T) {
	const conflict = "<<<<<<< ours\n=======\n>>>>>>> theirs\n"
	for _, files := range [][]string{{"providers.json"}, {"MODULE.bazel.lock"}, {"providers.json", "MODULE.bazel.lock"}} {
		t.Run(strings.Join(files, " "), func(t *testing.T) {
			l, repeat := newBusyClone(t)
			l.Must(os.Remove(l.home + "/busy"))
			for _, file := range files {
				l.Write(file, conflict)
			}
			for _, name := range []string{"terraform ", "terragrunt "} {
				for _, command := range []string{"force-unlock a", "output", "state list", "state pull"} {
					repeat(0, name+command)
				}
				repeat(codeResumed, name+"plan")
			}

			l.Write("unit/terragrunt.hcl", `terraform { source = "git::https://example.com/theirs.git" }`)
			code := 0
			if files[0] == "providers.json" {
				code = codeNotRun
			}
			_, message := l.start(code, testtools.Helper(t), shortcommand.Kept, "terragrunt", "--working-dir=../unit", "output")
			if isRefused := strings.Contains(message, tgcache.ErrNotInLastResult.Error()); isRefused != (code != 0) {
				t.Errorf("for a source that the last result lacks, got: %s", message)
			}
		})
	}
}

func TestHookOfAnUrgentCommandPlansAndWritesOnlyThroughBazel(t *testing.T) {
	l, repeat := newBusyClone(t)
	scripts := filepath.Join(l.Dir, shortcommand.Dir)
	l.Must(os.MkdirAll(scripts, 0o755))
	for _, name := range []string{"terraform", "terragrunt"} {
		testtools.WriteScript(t, scripts+"/"+name, "#!/bin/sh\necho \"waits${"+shortcommand.WorkspaceVariable+"}: $*\"\n")
	}
	inHook := func(command string) string {
		l.env = append(l.env, "HOOK=PATH=$TFMIRROR_PATH:$PATH; "+command)
		return repeat(0, "terragrunt output")
	}
	for _, command := range []string{
		"terraform plan", "terraform apply a.tfplan", "terraform state push a", "terraform init -migrate-state",
		"terraform init -force-copy", "terraform workspace select -or-create a", "terraform workspace delete a", "terragrunt apply",
	} {
		if _, args, _ := strings.Cut(command, " "); inHook(command) != "waits: "+args+"\n" {
			t.Errorf("%s has not gone back to its short command", command)
		}
	}
	for _, args := range []string{"output", "-version", "workspace select a", "init"} {
		got := strings.Fields(inHook("terraform " + args))
		if got[0] != strings.Fields(args)[0] || slices.Contains(got, "-input=false") != (args == "init") {
			t.Errorf("for %s, the tool gets %q", args, got)
		}
	}
}
