// Package git runs the user's git, and reads repositories with it.
package git

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/process"
)

// ofRepository are the variables by which git tells a hook where its repository is. Bazel may run in a hook, and they
// would lead git to that repository, wherever it is to work.
var ofRepository = []string{
	"GIT_ALTERNATE_OBJECT_DIRECTORIES", "GIT_COMMON_DIR", "GIT_CONFIG", "GIT_DIR", "GIT_IMPLICIT_WORK_TREE", "GIT_INDEX_FILE",
	"GIT_NAMESPACE", "GIT_OBJECT_DIRECTORY", "GIT_PREFIX", "GIT_SHALLOW_FILE", "GIT_WORK_TREE",
}

// ofPathspecs change what a pathspec matches. A hook gets one from an editor that runs `git --literal-pathspecs commit`.
var ofPathspecs = []string{"GIT_GLOB_PATHSPECS", "GIT_ICASE_PATHSPECS", "GIT_LITERAL_PATHSPECS", "GIT_NOGLOB_PATHSPECS"}

// Environ returns the environment for a git that asks no question. The user's variables stay: git may need a proxy or
// credentials.
func Environ() []string {
	environ := slices.DeleteFunc(os.Environ(), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return slices.Contains(ofRepository, name) || slices.Contains(ofPathspecs, name)
	})
	return append(environ, "LC_ALL=C", "GIT_TERMINAL_PROMPT=0", "GCM_INTERACTIVE=never")
}

// Runner runs git in a directory.
type Runner struct {
	Dir   string
	Flags []string // before the command, such as -c NAME=VALUE
	Env   []string // besides Environ
	Input string   // standard input
	// Spool is a directory for the output of commands that open connections; see process.Capture. Empty: pipes are used.
	Spool string
}

// Error is a command that failed or could not be started.
type Error struct {
	Command string
	Stderr  string // may hold the query of a URL
	Err     error
}

// Error returns the command and what it printed.
func (e *Error) Error() string {
	return strings.TrimSuffix(fmt.Sprintf("git %s: %v: %s", e.Command, e.Err, printable.Message(e.Stderr)), ": ")
}

// Unwrap returns the error of package exec.
func (e *Error) Unwrap() error { return e.Err }

// objectReaders only read or name an object. They explain no decision, and would be half of the debug log.
var objectReaders = []string{"cat-file", "ls-tree", "rev-parse"}

// Run returns the standard output of a command. The error is an *Error, or the cause of ctx's end.
func (r Runner) Run(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "git", slices.Concat([]string{"-C", r.Dir}, r.Flags, args)...)
	cmd.Env = append(Environ(), r.Env...)
	if r.Input != "" {
		cmd.Stdin = strings.NewReader(r.Input)
	}
	stdout, stderr, err := r.capture(cmd)
	if !slices.Contains(objectReaders, args[0]) {
		debuglog.Print("git", "arguments", strings.Join(args, " "), "in", r.Dir, "error", err) // Flags and Env may have a login
	}
	if ctx.Err() != nil {
		return "", context.Cause(ctx)
	}
	if err != nil {
		return "", &Error{Command: args[0], Stderr: strings.TrimSpace(stderr), Err: err}
	}
	return stdout, nil
}

func (r Runner) capture(cmd *exec.Cmd) (string, string, error) {
	if r.Spool != "" {
		return process.Capture(cmd, r.Spool)
	}
	var stdout, stderr pieces
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	err := cmd.Run()
	return strings.Join(stdout, ""), strings.Join(stderr, ""), err
}

// pieces collects an output. A growing buffer would allocate five times the size of a monorepo's listing.
type pieces []string

func (p *pieces) Write(data []byte) (int, error) {
	*p = append(*p, string(data))
	return len(data), nil
}

// Line is Run without the final newline.
func (r Runner) Line(ctx context.Context, args ...string) (string, error) {
	out, err := r.Run(ctx, args...)
	return strings.TrimSuffix(out, "\n"), err
}
