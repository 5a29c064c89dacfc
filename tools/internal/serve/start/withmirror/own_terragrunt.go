package withmirror

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// A program named terragrunt may be a wrapper, which signs in and then runs the next terragrunt on PATH, or our short command by its path.
// If such a wrapper has led to the shim, the shim must not start it again.

// startedVariable has a word for each program that the shims above this process have started; see startOf.
const startedVariable = "TFMIRROR_TERRAGRUNT_STARTED"

// maxStarts limits how often one program gets the same command if there is no other. A hook may repeat its unit's command once.
const maxStarts = 2

// FindTerragrunt returns the path of the user's own Terragrunt, and the environment in which to start it. Among several on PATH, it prefers
// one that has not led to this shim. The environment records the start, and has no shim or short command on PATH: a version manager that
// falls back to the next Terragrunt there would otherwise start the shim again.
func FindTerragrunt(command []string, environ process.Env) (string, process.Env, error) {
	found := searchTerragrunt(environ.Get("PATH"))
	programs := found.programs
	// Under `with_mirror terragrunt`, and wherever a shell finds the shim itself, no wrapper has had its turn yet.
	if environ.Get(shortcommand.NameVariable) == Terragrunt || !found.isShimFirst {
		programs = found.withCallersLast()
	}
	if isOtherProgram(command[0]) {
		programs = slices.Insert(programs, 0, command[0])
	}
	// A program that has passed this very command back to the shim is a wrapper, however it finds the short command.
	starts := func(program string) int {
		return strings.Count(environ.Get(startedVariable), startOf(program, command[1:], environ))
	}
	slices.SortStableFunc(programs, func(a, b string) int { return starts(a) - starts(b) })
	if len(programs) == 0 || starts(programs[0]) >= maxStarts {
		return "", nil, fmt.Errorf("%s: %w. Install it yourself. Or set terragrunt_version of tf.download, then run: %s",
			Terragrunt, exec.ErrNotFound, hub.LockCommand())
	}
	program, err := exec.LookPath(programs[0])
	environ = environ.With(startedVariable, environ.Get(startedVariable)+startOf(programs[0], command[1:], environ))
	return program, environ.With("PATH", strings.Join(found.dirs, string(os.PathListSeparator))), err
}

// startOf returns the word that stands in startedVariable for one start of program: a hash of its path, Terragrunt's working directory and
// the command's name. It leaves out the flags, because a wrapper may add some. A hook that calls the short command runs another command, or
// runs it in another directory, so it gets the same Terragrunt as its caller.
func startOf(program string, args []string, environ process.Env) string {
	dir, _ := os.Getwd() // FillUnits or Terragrunt reports the error
	command, _ := tgcache.ParseCommand(args, dir, environ.Get)
	return fmt.Sprintf("%.8x,", sha256.Sum256(fmt.Appendf(nil, "%q %q %q", program, command.WorkingDir, command.Name)))
}

// terragruntSearch is the result of searching PATH for programs named terragrunt.
type terragruntSearch struct {
	dirs         []string // the directories of PATH, except those of the shims and the short commands
	programs     []string // the user's own, in the order of PATH
	beforeScript []string // the programs that precede the first short command
	hasScript    bool     // PATH has the short command
	isShimFirst  bool     // a shim precedes the user's programs and the short command
}

// searchTerragrunt looks for terragrunt in each directory of path, a value of PATH, and tells the user's own programs from the shims and
// the short commands.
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

// withCallersLast returns s.programs with those last that may be wrappers which have started the short command: the programs that precede
// it on PATH, and at the very end the scripts that name its directory. They stay in the list, because the only real Terragrunt may precede
// the short commands on PATH.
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
	text := fsutil.LoadHead(program, maxScriptSize) // a binary need not be readable
	return bytes.HasPrefix(text, []byte("#!")) && bytes.Contains(text, []byte(shortcommand.Dir))
}
