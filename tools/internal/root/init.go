package root

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/process"
	"rules_tf_mirror/tools/internal/stage"
)

// initNote is what the last automatic init has left.
type initNote struct {
	Inputs    string   // a digest; init is skipped while it stays the same
	StateOnly []string // providers that the state needs and the configuration does not
	InPlace   []string // workspaces that have run in place since the root was last staged
}

func (r *run) lastInit() (note initNote) {
	loadJSON(r.path("initialized"), &note)
	return note
}

// forgetInit makes the next command initialize again.
func (r *run) forgetInit() error {
	note := r.lastInit()
	note.Inputs = ""
	return save(r.path("initialized"), encode(note))
}

// initialize runs init unless nothing has changed for it. It prints nothing unless it fails.
func (r *run) initialize(ctx context.Context) error {
	line, err := parse([]string{"init"}, os.Getenv)
	if err != nil {
		return err
	}
	line.resolve(r.caller, r.source)
	line.words, line.flags = nil, line.only("backend", "backend-config", "force-copy", "ignore-remote-version", "lock", "lock-timeout",
		"migrate-state", "reconfigure", "var", "var-file")
	if err := r.selectWorkspace(); err != nil {
		return err
	}
	if last := r.lastInit(); last.Inputs == r.initInputs(line) && len(last.StateOnly) == 0 {
		return r.checkWorkspace(ctx)
	}
	full, err := r.beforeInit(ctx, line.with(flag{name: "no-color"}, valueFlag("input", "false")))
	if err != nil || r.managesWorkspaces() && r.usesImplicitBackend() {
		return err
	}
	out, err := r.command(ctx, full, r.linkProviders()...).CombinedOutput()
	code, err := process.ExitCode(err)
	if err = errors.Join(err, r.selectWorkspace()); err != nil { // init may have selected another one
		return err
	}
	if code != 0 && !failsOnlyFor(out, lockDiffers) {
		return r.initFailed(out)
	}
	if err := errors.Join(r.afterInit(), r.checkWorkspace(ctx)); err != nil || r.managesWorkspaces() {
		return err
	}
	if line.has("backend") && !line.enabled("backend") {
		return nil
	}
	return r.inspectState(ctx, line, code != 0)
}

// Errors that init reports when it has already initialized the backend and the modules.
const (
	lockDiffers     = "Provider dependency changes detected" // and it has installed the providers
	providerMissing = "Failed to query available provider packages"
)

func failsOnlyFor(output []byte, summary string) bool {
	n := bytes.Count(output, []byte(summary))
	return n > 0 && n == bytes.Count(output, []byte("Error: "))
}

// initFailed reports a failure, except to the commands that can repair it.
func (r *run) initFailed(output []byte) error {
	needsNoProviders := strings.HasPrefix(r.line.command, "state ") || r.line.command == "force-unlock"
	if r.managesWorkspaces() || needsNoProviders && failsOnlyFor(output, providerMissing) {
		return nil
	}
	r.say("%s%s", output, stage.Hint(output))
	if bytes.Contains(output, []byte("-migrate-state")) || bytes.Contains(output, []byte("state migration")) {
		from := ""
		if file := filepath.Join(r.dir, defaultState); exists(file) {
			from = " from " + r.show(file)
		}
		return fmt.Errorf("%w.\nTo migrate the state%s: bazel run %s -- init -migrate-state\n"+
			"If it is already migrated: bazel run %[3]s -- init -reconfigure", errInit, from, r.Label)
	}
	return errInit
}

// inspectState completes an init with what only the state can tell: which providers it needs, and whether it refers to
// the staged tree.
func (r *run) inspectState(ctx context.Context, line commandLine, lockIsOff bool) error {
	note, mayStage := r.lastInit(), !r.isStaged() && r.InPlace == nil
	leavesTree := exists(r.staged(path.Join(r.Module, stage.LockFile))) && !slices.Contains(note.InPlace, r.workspace())
	if lockIsOff || mayStage || len(note.StateOnly) > 0 {
		state, err := r.pullState(ctx)
		if err != nil {
			return err
		}
		if mayStage && (r.refersToTree(state) || leavesTree && r.dependsOnTree(state)) {
			return save(r.path("staged"), "")
		}
		note.StateOnly = nil
		for _, a := range r.addresses(state.providers()) {
			if _, required := r.config.Constraints[a]; !required && r.providers.offered[a] != nil {
				note.StateOnly = append(note.StateOnly, a.String())
			}
		}
		r.providers.stateOnly = r.addresses(note.StateOnly)
		if err := r.writeLock(); err != nil {
			return err
		}
	}
	if r.isStaged() {
		note.InPlace = nil
	} else if leavesTree {
		note.InPlace = append(note.InPlace, r.workspace())
		r.say("%s was staged, and now runs in %s. To keep it staged, set in_place = False.", r.Label, r.show(r.dir))
	}
	note.Inputs = r.initInputs(line)
	return save(r.path("initialized"), encode(note))
}

// initInputs returns a digest of what init reads and of what it leaves.
func (r *run) initInputs(line commandLine) string {
	plugins, _ := r.pluginFlags()
	files := []string{
		filepath.Join(r.source, stage.LockFile), filepath.Join(r.dir, stage.LockFile), filepath.Join(r.Scratch, staticFile),
		r.recordFile(), r.plainData(defaultState), filepath.Join(r.data(), stage.ModulesFile),
	}
	for _, f := range line.only("backend-config", "var-file") {
		files = append(files, f.value)
	}
	if r.config.Backend != nil {
		files = append(files, r.config.Backend.File)
	}
	for i, file := range files {
		files[i] = contentOf(file)
	}
	return digest(r.dir, r.InPlace, r.toolIdentity(), line.with(plugins...).args(), files, r.Backend, r.declaredBackend(), r.workspace(),
		fmt.Sprint(r.config.Constraints, r.providers.overridden, r.uninstalled()), r.config.Records, signature(r.localState()),
		environment("TF_CLOUD_", "TF_ENCRYPTION="))
}

// toolIdentity changes with the binary.
func (r *run) toolIdentity() string {
	real, _ := filepath.EvalSymlinks(r.Program)
	return real + signature(real)
}

// environment returns the variables with these prefixes, sorted.
func environment(prefixes ...string) (found []string) {
	for _, variable := range os.Environ() {
		if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(variable, prefix) }) {
			found = append(found, variable)
		}
	}
	slices.Sort(found)
	return found
}

// beforeInit prepares the data directory, and returns the complete command line.
func (r *run) beforeInit(ctx context.Context, line commandLine) (commandLine, error) {
	plugins, err := r.pluginFlags()
	// With these records init downloads no module (R-MOD-46).
	err = errors.Join(err, r.forgetInit(), save(filepath.Join(r.data(), stage.ModulesFile), string(stage.FormatRecords(r.config.Records))))
	if err != nil {
		return line, err
	}
	line, err = r.configureBackend(line.withDefaults(plugins...).with(valueFlag("lockfile", "readonly")))
	if err == nil && r.usesImplicitBackend() { // whose init creates the selected workspace
		err = r.checkWorkspace(ctx)
	}
	return line, err
}

// initByHand runs the user's init, which may prompt.
func (r *run) initByHand(ctx context.Context) (int, error) {
	if err := r.enter(ctx); err != nil {
		return 0, err
	}
	if err := errors.Join(r.selectWorkspace(), os.RemoveAll(r.path("plans"))); err != nil { // they may be for another backend
		return 0, err
	}
	line, err := r.beforeInit(ctx, r.line)
	if err != nil {
		return 0, err
	}
	var stderr bytes.Buffer
	cmd := r.command(context.Background(), line)
	cmd.Stderr = &stderr
	code, err := r.Run(cmd)
	if failsOnlyFor(stderr.Bytes(), lockDiffers) { // the next command sees to the lock
		code = 0
		r.say("\n%s is initialized.", r.Label)
	} else {
		fmt.Fprint(r.Stderr, &stderr, stage.Hint(stderr.Bytes()))
	}
	if code != 0 || err != nil || line.has("backend") && !line.enabled("backend") {
		return code, err
	}
	if err := errors.Join(r.afterInit(), r.selectWorkspace()); err != nil {
		return 0, err
	}
	if r.isTyped("reconfigure") { // the user has decided about the state
		err = r.accept()
	}
	return 0, errors.Join(err, r.checkWorkspace(ctx))
}
