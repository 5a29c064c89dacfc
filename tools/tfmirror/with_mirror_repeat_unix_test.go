//go:build unix

package main

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/params"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// codeResumed is the exit code of savedRun's script, which prints its arguments after a refusal.
const codeResumed = 77

// savedRun is a laptop whose flags Bazel builds into a target, which a short command then starts without Bazel.
type savedRun struct {
	*laptop
	target, bazel, file string
	unreadable          string
}

func newSavedRun(t *testing.T, binary string) *savedRun {
	l := newLaptop(t, "terraform", binary)
	r := &savedRun{laptop: l, target: l.home + "/execroot/with_mirror", bazel: l.home + "/bazel", file: l.home + "/saved"}
	l.flags = append(l.flags, "--input=MODULE.bazel")
	l.write("MODULE.bazel", `archive_override(module_name = "rules_tf_mirror")`)
	l.write(l.home+"/script", `IFS='|'; echo "$*"; exit 77`)
	l.must(os.MkdirAll(filepath.Dir(r.target), 0o755))
	l.must(os.Symlink(testtools.Helper(t), r.target))
	return r
}

// askBazel builds the target, and saves its run.
func (r *savedRun) askBazel(held string) {
	r.Helper()
	text, err := json.Marshal(map[string]any{"args": r.flags})
	r.must(err)
	r.write(r.target+params.Suffix, string(text))
	r.start(0, []string{"BUILD_WORKSPACE_DIRECTORY=" + r.dir}, "--env=function", "--bazel="+r.bazel, "--save-run="+r.file, "--held="+held)
}

// repeat returns the two outputs of a short command.
func (r *savedRun) repeat(code int, condition shortcommand.Condition, command ...string) (string, string) {
	r.Helper()
	request := []string{shortcommand.RepeatFlag, r.file, string(condition), r.bazel, r.unreadable, r.home + "/script", "2"}
	return r.start(code, nil, append(request, command...)...)
}

func (r *savedRun) start(code int, variables []string, args ...string) (string, string) {
	r.Helper()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(r.Context(), r.target, args...)
	cmd.Dir, cmd.Env = r.dir, slices.Concat(r.env, variables)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader("input"), &stdout, &stderr
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != code {
		r.Fatalf("%q: %v, want the exit code %d\n%s%s", args, err, code, &stdout, &stderr)
	}
	return stdout.String(), stderr.String()
}

// held returns the fingerprint that a refusal offers for the next run through Bazel.
func (r *savedRun) held() string {
	r.Helper()
	out, _ := r.repeat(codeResumed, shortcommand.IfCurrent, "terraform", "plan")
	return strings.Split(out, "|")[2]
}

// settle asks Bazel twice, which leaves no doubt.
func (r *savedRun) settle() {
	r.Helper()
	r.askBazel("")
	r.askBazel(r.held())
}

// A stash may hide a change while Bazel reads the file, so one run through Bazel must not suffice to confirm it.
func TestRepeatedRunNeedsTwoRunsThroughBazel(t *testing.T) {
	t.Parallel()
	r := newSavedRun(t, "/bin/echo")
	r.askBazel("")
	held := r.held()
	r.repeat(0, shortcommand.IfUnchanged, "terraform", "version")
	r.askBazel(held)
	if out, _ := r.repeat(0, shortcommand.IfCurrent, "terraform", "plan", "a b"); out != "plan a b\n" {
		t.Errorf("the tool has printed %q", out)
	}

	r.write(".bazelrc", "# changed")
	if held := r.held(); held != "" {
		t.Errorf("after a change, the refusal offers the fingerprint %q", held)
	}
	r.repeat(codeResumed, shortcommand.IfUnchanged, "terraform", "version")
	r.repeat(0, shortcommand.IfSaved, "terraform", "version")
}

func TestOnlyACurrentRunNeedsTheSameBazel(t *testing.T) {
	t.Parallel()
	r := newSavedRun(t, "/bin/echo")
	r.settle()
	r.bazel = ""
	r.repeat(0, shortcommand.IfUnchanged, "terraform", "version")
	r.repeat(codeResumed, shortcommand.IfCurrent, "terraform", "plan")
}

// The tool must not notice whether the script or the helper has set its variables.
func TestRepeatedRunGivesTheToolWhatTheScriptWould(t *testing.T) {
	t.Parallel()
	tool := filepath.Join(t.TempDir(), "tool")
	testtools.WriteScript(t, tool, "#!/bin/bash -p\nenv | grep -Ev '^(_|SHLVL|OLDPWD)=' | sort; pwd -P; cat; exit 3\n")
	r := newSavedRun(t, tool)
	earlier, _ := r.run(0, "--locked", "sh", "-c", `printf %s "$PATH"`)
	r.env = append(r.env, "PATH="+earlier, "TF_VAR_db-name=a", "TF_CLI_ARGS_init=-backend-config=a=b", "BUILD_WORKING_DIRECTORY=/")
	r.settle()

	answer, _ := r.start(0, []string{"BUILD_WORKSPACE_DIRECTORY=" + r.dir}, "--env=function", "--bazel="+r.bazel)
	line := "export_variables; " + shortcommand.NameVariable + "=terraform terraform output"
	script := exec.CommandContext(t.Context(), "/bin/bash", "-pc", answer+line)
	script.Dir, script.Env, script.Stdin = r.dir, r.env, strings.NewReader("input")
	want, _ := script.Output()
	if got, _ := r.repeat(3, shortcommand.IfCurrent, "terraform", "output"); got != string(want) {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

func TestRepeatedRunResumesTheScriptInSilence(t *testing.T) {
	for name, damage := range map[string]func(r *savedRun){
		"an empty file":         func(r *savedRun) { r.write(r.file, "") },
		"no parameters":         func(r *savedRun) { r.must(os.Remove(r.target + params.Suffix)) },
		"an unknown flag":       func(r *savedRun) { r.write(r.target+params.Suffix, `{"args": ["with-mirror", "--later"]}`) },
		"a missing runfile":     func(r *savedRun) { r.write(r.target+params.Suffix, `{"args": [{"runfile": "gone"}]}`) },
		"an unavailable tool":   func(r *savedRun) { r.write(r.target+params.Suffix, `{"run": {"problem": "offline"}}`) },
		"a removed package":     func(r *savedRun) { r.must(os.RemoveAll(r.home + "/external")) },
		"a warning before that": func(r *savedRun) { r.env = append(r.env, "TG_TF_PATH=/own") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newSavedRun(t, "/bin/echo")
			r.fetch("1.0.0", nil)
			r.askBazel("")
			damage(r)
			program := "terraform"
			if name == "a warning before that" {
				program = "tflint" // which is not locked
			}
			out, messages := r.repeat(codeResumed, shortcommand.IfSaved, program, "-a", "", "b c")
			if out != "--last-run-refused|2||-a||b c\n" || messages != "" {
				t.Errorf("the script has got %q, after the messages %q", out, messages)
			}
		})
	}
}

func TestRepeatedRunPrintsTheWarningsOfWithMirror(t *testing.T) {
	t.Parallel()
	r := newSavedRun(t, "/bin/echo")
	r.askBazel("")
	r.env = append(r.env, "TG_TF_PATH=/own")
	if _, messages := r.repeat(0, shortcommand.IfSaved, "terraform", "version"); strings.Count(messages, "/own") != 1 {
		t.Errorf("want one warning, got %q", messages)
	}
}

func TestRepeatedRunIsRefusedWithoutItsProgram(t *testing.T) {
	t.Parallel()
	r := newSavedRun(t, "/bin/echo")
	bin := t.TempDir()
	r.env = append(r.env, "PATH="+bin)
	r.write(r.home+"/execroot/index.json", "{}")
	r.flags = append(r.flags, "--index", r.home+"/execroot/index.json")
	r.askBazel("")
	r.repeat(0, shortcommand.IfPresent, "terraform", "fmt")
	r.repeat(codeResumed, shortcommand.IfPresent, "tofu", "fmt")

	// Terragrunt has a shim, but is not locked. If the user has none either, Bazel may know that it has been locked since.
	r.repeat(codeResumed, shortcommand.IfPresent, "terragrunt", "hcl", "fmt")
	r.script(filepath.Join(bin, "terragrunt"), "")
	r.repeat(0, shortcommand.IfPresent, "terragrunt", "hcl", "fmt")

	r.must(os.Remove(r.program))
	r.repeat(codeResumed, shortcommand.IfPresent, "terraform", "fmt")
}

func TestHelperShowsThatItCanRepeatARun(t *testing.T) {
	t.Parallel()
	r := newSavedRun(t, "/bin/echo")
	r.start(0, nil, shortcommand.RepeatFlag)
	r.start(codeNotRun, nil, shortcommand.RepeatFlag, r.file)
}
