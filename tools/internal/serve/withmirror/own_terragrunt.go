package withmirror

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// A program named terragrunt may be a wrapper, which signs in and then runs the next terragrunt on PATH, or our short command by its path.
// If such a wrapper has led to the shim, the shim must not start it again.

// startedVariable lists the programs that the shims above this process have started, with repetitions.
const startedVariable = "TFMIRROR_TERRAGRUNT_STARTED"

// maxNesting ends the loop of a wrapper that reaches the short command in a way that FindTerragrunt cannot see. It is more than one,
// because a hook of the real Terragrunt may call the short command too, and must get the same program.
const maxNesting = 4

// FindTerragrunt returns the user's own Terragrunt, and an environment without any shim or short command on PATH. A version manager that
// falls back to the next Terragrunt there would otherwise start the shim again.
func FindTerragrunt(command string, environ process.Env) (string, process.Env, error) {
	found := searchTerragrunt(environ.Get("PATH"))
	programs := found.programs
	// Under `with_mirror terragrunt`, and wherever a shell finds the shim itself, no wrapper has had its turn yet.
	if environ.Get(shortcommand.NameVariable) == Terragrunt || !found.isShimFirst {
		programs = found.withCallersLast()
	}
	if isOtherProgram(command) {
		programs = slices.Insert(programs, 0, command)
	}
	started := filepath.SplitList(environ.Get(startedVariable))
	programs = slices.DeleteFunc(programs, func(program string) bool { return count(started, program) >= maxNesting })
	if len(programs) == 0 {
		return "", nil, fmt.Errorf("%s: %w. Install it yourself. Or set terragrunt_version of tf.download, then run: %s",
			Terragrunt, exec.ErrNotFound, hub.LockCommand())
	}
	program, err := exec.LookPath(programs[0])
	environ = environ.With("PATH", joinList(found.dirs)).With(startedVariable, joinList(append(started, programs[0])))
	return program, environ, err
}

// terragruntSearch is what a value of PATH has of Terragrunt.
type terragruntSearch struct {
	dirs         []string // all but those of the shims and the short commands
	programs     []string // the user's own, in the order of PATH
	beforeScript []string // those of them that precede the first short command
	hasScript    bool
	isShimFirst  bool
}

func searchTerragrunt(path string) (s terragruntSearch) {
	for _, dir := range filepath.SplitList(path) {
		program, err := exec.LookPath(filepath.Clean(dir) + string(filepath.Separator) + Terragrunt)
		if err != nil || !isShim(program) && !shortcommand.IsDir(dir) {
			s.dirs = append(s.dirs, dir)
		}
		switch {
		case err != nil:
		case isShim(program) || isShim(fsutil.RealPath(program)):
			s.isShimFirst = s.isShimFirst || len(s.programs) == 0 && !s.hasScript
		case !shortcommand.Is(program):
			s.programs = append(s.programs, program)
		case !s.hasScript:
			s.hasScript, s.beforeScript = true, slices.Clone(s.programs)
		}
	}
	return s
}

// withCallersLast moves the programs that may have started the short command to the end. They stay in the list, because the only real
// Terragrunt may precede the short commands on PATH.
func (s terragruntSearch) withCallersLast() []string {
	var others, preceding, forwarding []string
	for _, program := range s.programs {
		precedes := slices.Contains(s.beforeScript, program)
		switch {
		case (precedes || !s.hasScript) && namesShortCommands(program):
			forwarding = append(forwarding, program)
		case precedes:
			preceding = append(preceding, program)
		default:
			others = append(others, program)
		}
	}
	return slices.Concat(others, preceding, forwarding)
}

// namesShortCommands reports whether a program is a script that has the directory of the short commands in its text.
func namesShortCommands(program string) bool {
	const maxScriptSize = 64 << 10
	file, err := os.Open(program)
	if err != nil {
		return false // a binary need not be readable
	}
	defer file.Close()
	text, _ := io.ReadAll(io.LimitReader(file, maxScriptSize))
	return bytes.HasPrefix(text, []byte("#!")) && bytes.Contains(text, []byte(shortcommand.Dir))
}

func count(list []string, item string) (n int) {
	for _, each := range list {
		if each == item {
			n++
		}
	}
	return n
}

func joinList(paths []string) string { return strings.Join(paths, string(os.PathListSeparator)) }
