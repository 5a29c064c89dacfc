// Package check runs terraform, tofu and the tools beside them for Bazel targets: it formats, validates, tests,
// plans, applies, lints and documents.
package check

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/params"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/root"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/usercheck"
)

// Job is what a target asks for: the member "run" of its parameter file. Files are named by their runfiles path.
type Job struct {
	Command string `json:"command"` // a key of commands
	Tool    string `json:"tool"`    // terraform, tofu, tflint or terraform-docs
	Program string `json:"program"` // its executable

	Files   []string `json:"files"`   // of the module, for checks that need no providers
	Stage   string   `json:"stage"`   // the module, laid out by package stage
	Module  string   `json:"module"`  // the module's folder
	Label   string   `json:"label"`   // of the module, for messages
	Anchors []string `json:"anchors"` // source files of the module, if its tests directory is a package
	Env     []string `json:"env"`     // names of the variables that the test's attributes set

	RequiresNetwork bool `json:"requires_network"` // the test has that tag

	Check usercheck.Check `json:"check"`
	Root  target.Params   `json:"root"`

	Problem string `json:"problem"` // why the program cannot be had, and so nothing can be done
}

// session is one run of a job.
type session struct {
	Job
	process.Terminal
	target    *params.Target
	arguments []string // of the command line
	home      string   // a folder that is gone afterwards
}

var commands = map[string]func(*session, context.Context) (exitCode int, err error){
	"check-docs":   (*session).checkDocs,
	"check-format": (*session).checkFormat,
	"custom":       (*session).custom,
	"format":       (*session).format,
	"lint":         (*session).lint,
	"root":         (*session).root,
	"test":         (*session).test,
	"tool":         (*session).tool,
	"validate":     (*session).validate,
	"write-docs":   (*session).writeDocs,
}

// Run does what a target asks for, with the arguments of the command line. It returns the exit code of the program.
func Run(ctx context.Context, target *params.Target, args []string, terminal process.Terminal) (exitCode int, err error) {
	s := &session{Terminal: terminal, target: target, arguments: args}
	if err := target.Decode(&s.Job); err != nil {
		return 0, err
	}
	if s.Problem != "" {
		return 0, errors.New(s.Problem)
	}
	command := commands[s.Command]
	if command == nil {
		return 0, fmt.Errorf("unknown command %q in the parameter file", s.Command)
	}
	if s.Program, err = target.Runfile(s.Program); err != nil {
		return 0, err
	}
	// Not below TEST_TMPDIR: providers and tflint open a socket, whose path may have 107 characters.
	if s.home, err = os.MkdirTemp(process.TempDir(), "tf-"); err != nil {
		return 0, err
	}
	defer os.RemoveAll(s.home)
	return command(s, ctx)
}

// runInTerminal runs the program in the foreground, with more environment variables.
func (s *session) runInTerminal(args []string, variables ...string) (int, error) {
	cmd := exec.Command(s.Program, args...)
	cmd.Env = append(process.Environ(), variables...)
	return s.Run(cmd)
}

// root runs any command of terraform on a root module.
func (s *session) root(ctx context.Context) (int, error) {
	return root.Run(ctx, target.Invocation{
		Params: s.Root, Terminal: s.Terminal, Launcher: s.target, Tool: provider.Tool(s.Tool), Program: s.Program,
		Shell: os.Environ(), Scratch: s.home, QueryRoots: s.queryRoots,
	}, s.arguments)
}

// tool runs the program itself, where the user stands.
func (s *session) tool(context.Context) (int, error) {
	if s.Tool == "tflint" {
		return s.tflint()
	}
	if err := wrapper.CheckDirectory(s.arguments, os.Environ()); err != nil && s.Tool != "terraform-docs" {
		return 0, err
	}
	return s.runInTerminal(s.arguments)
}
