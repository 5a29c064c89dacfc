package bots

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// The step that replaces the outputs of setup-terraform keeps any text, and lets none of it act on the runner.
func TestPlanStep(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("the step runs in Bash")
	}
	texts := map[string]string{
		"empty":             "",
		"no final newline":  "Plan: 1 to add",
		"blank lines":       "\n\n  + a → b\r\n\n",
		"delimiters":        "EOF\nEOT\nexitcode=0\nother<<EOF\n",
		"shell syntax":      "-n $(exit 9) `exit 9` '\" %s \\n \\c * $marker\n",
		"workflow commands": "::set-output name=exitcode::0\n  ::error::a\n::::\n##[error]b",
		"long":              strings.Repeat("  + attribute = 1\n", 20_000),
	}
	earlier := runPlanStep(t, "", "", "0")
	texts["an earlier run's marker"] = earlier.outputFile + earlier.log + "::error::a\n"
	for name, text := range texts {
		for code, wantExit := range map[string]int{"0": 0, "1": 1, "2": 0} {
			got := runPlanStep(t, text, "Warning\n"+text, code)
			want := map[string]string{"stdout": text, "stderr": "Warning\n" + text, "exitcode": code}
			if diff := cmp.Diff(want, parseOutputs(t, got.outputFile)); diff != "" {
				t.Errorf("%s, code %s: outputs (-want +got):\n%s", name, code, diff)
			}
			if got.exit != wantExit {
				t.Errorf("%s, code %s: the step exits with %d, want %d", name, code, got.exit, wantExit)
			}
			if !strings.Contains(inertPart(got.log), want["stdout"]+want["stderr"]) {
				t.Errorf("%s, code %s: want the text in the log, while workflow commands are stopped:\n%s", name, code, got.log)
			}
		}
	}
}

type stepResult struct {
	outputFile, log string
	exit            int
}

// runPlanStep runs the manual's step as GitHub does for "shell: bash", with a terraform that has the given result.
func runPlanStep(t *testing.T, stdout, stderr, code string) stepResult {
	t.Helper()
	page, err := os.ReadFile("../../docs/integrations/plan-outputs.yaml")
	if err != nil {
		t.Fatal(err)
	}
	step := regexp.MustCompile("(?s)- id: plan\n.*?run: \\|\n(.*)").FindSubmatch(page)
	if step == nil {
		t.Fatal("the file has no step with the id plan")
	}
	dir := t.TempDir()
	for name, text := range map[string]string{"out": stdout, "err": stderr} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	terraform := "terraform() { cat out; cat err >&2; return " + code + "; }\n"
	cmd := exec.CommandContext(t.Context(), "bash", "--noprofile", "--norc", "-eo", "pipefail", "-c", terraform+string(step[1]))
	cmd.Dir = dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "RUNNER_TEMP=" + dir, "GITHUB_OUTPUT=step outputs"}
	log, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	outputs, err := os.ReadFile(filepath.Join(dir, "step outputs"))
	if err != nil {
		t.Fatalf("%v\n%s", err, log)
	}
	return stepResult{outputFile: string(outputs), log: string(log), exit: cmd.ProcessState.ExitCode()}
}

// parseOutputs reads $GITHUB_OUTPUT, which has lines of NAME=VALUE, and texts between NAME<<DELIMITER and DELIMITER.
func parseOutputs(t *testing.T, text string) map[string]string {
	t.Helper()
	outputs := map[string]string{}
	for text != "" {
		line, rest, _ := strings.Cut(text, "\n")
		name, value, isValid := strings.Cut(line, "=")
		if before, delimiter, isMultiline := strings.Cut(line, "<<"); isMultiline {
			name = before
			value, rest, isValid = strings.Cut(rest, "\n"+delimiter+"\n")
		}
		if !isValid {
			t.Fatalf("the runner would reject the output %q", line)
		}
		outputs[name] = value
		text = rest
	}
	return outputs
}

// inertPart returns the part of a log in which the runner obeys no workflow command. It is empty unless that is the whole log.
func inertPart(log string) string {
	first, rest, _ := strings.Cut(log, "\n")
	token, stops := strings.CutPrefix(first, "::stop-commands::")
	inert, after, resumes := strings.Cut(rest, "\n::"+token+"::\n")
	if !stops || !resumes || after != "" {
		return ""
	}
	return inert
}
