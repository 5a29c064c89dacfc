package root

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// checkState stops a run whose backend is empty while the plain tool has state for the module elsewhere.
func (r *run) checkState(ctx context.Context) error {
	if file := r.localState(); file != "" && isWithin(r.top, file) {
		r.say("Warning: the state is in %s, and would be lost with %s.\nTo move it: bazel run %s -- init -migrate-state -backend-config=path=%s",
			r.show(file), workFolder, r.Label, filepath.Join(r.packageDir, filepath.Base(file)))
	}
	if r.line.command == "state push" {
		return r.noteBypassed(nil)
	}
	if load(r.acceptedFile()) == r.backendIdentity() {
		return nil
	}
	others := r.otherStates(r.currentBackend())
	configured := r.configuredBackend()
	replaced := r.attribute != nil && configured.Type != local && len(configured.Config) > 0 &&
		(configured.Type != r.attribute.Type || !includes(map[string]any(r.attribute.Config), map[string]any(configured.Config)))
	if len(others) == 0 && !replaced {
		return nil
	}
	current, err := r.pullState(ctx)
	if err != nil {
		return err
	}
	if !current.isEmpty() {
		return r.accept()
	}
	if len(others) == 0 {
		if others = r.probe(ctx, configured); len(others) == 0 {
			return nil
		}
	}
	return r.block(others)
}

// probe returns the record of a backend if it has state. One that cannot be initialized may be a mere placeholder.
func (r *run) probe(ctx context.Context, b backend) []backend {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	probe := *r
	probe.dir, probe.work = filepath.Join(r.Scratch, "probe"), r.Scratch
	name, text, err := r.formatOverride(b)
	err = errors.Join(err, save(filepath.Join(probe.dir, name), text), save(filepath.Join(probe.data(), selectionFile), r.workspace()))
	if err != nil {
		return nil
	}
	// This fails for the providers of the state, when the backend is ready.
	out, _ := probe.command(ctx, commandLine{command: "init"}.with(valueFlag("plugin-dir", r.shared("no-providers")))).CombinedOutput()
	record, found := readRecord(probe.recordFile())
	if s, _ := probe.pullState(ctx); found && (!s.isEmpty() || bytes.Contains(out, []byte("encrypted"))) {
		return []backend{record}
	}
	return nil
}

// block stops the run, and has the next `init -migrate-state` take the other state as its source.
func (r *run) block(others []backend) error {
	return errors.Join(r.bypassed(others), r.noteBypassed(others))
}

func (r *run) noteBypassed(others []backend) error {
	note := r.backendNote()
	note.Bypassed = others
	return r.saveBackendNote(note)
}

func (r *run) bypassed(others []backend) error {
	var places []string
	for _, b := range others {
		if file := b.stateFile(r.workspace()); file != "" {
			places = append(places, file)
		} else {
			places = append(places, fmt.Sprintf("the %s backend that plain %s uses", b.Type, r.Tool))
		}
	}
	migrate := "init -migrate-state"
	if len(others) > 1 {
		migrate = "state push FILE"
	}
	return fmt.Errorf("%w: the backend of %s is empty, but there is state in:\n  %s\n"+
		"To copy it to this backend:            bazel run %[2]s -- %[4]s\n"+
		"If it belongs to another root module:  bazel run %[2]s -- init -reconfigure",
		errBypassedState, r.Label, strings.Join(places, "\n  "), migrate)
}

func (r *run) acceptedFile() string { return r.path("accepted", r.workspace()) }

func (r *run) backendIdentity() string { return r.location(r.currentBackend()) }

// accept notes that the backend is the right one for the workspace: it has the state, or the user has said so.
func (r *run) accept() error {
	return errors.Join(save(r.acceptedFile(), r.backendIdentity()), r.noteBypassed(nil))
}

// otherStates returns the backends besides own that may have the state of this root, with absolute paths.
func (r *run) otherStates(own backend) (others []backend) {
	if r.attribute == nil && !r.isStaged() {
		return nil // terraform finds what the plain tool finds
	}
	plain, _ := readRecord(r.plainData(defaultState))
	if r.attribute != nil && plain.Type != local && !r.agreesWith(plain) {
		others = append(others, plain)
	}
	candidates := []backend{plain.in(r.source)}
	for _, dir := range []string{r.source, r.packageDir} {
		candidates = append(candidates, r.configuredBackend().in(dir), backend{Type: local}.in(dir))
		if r.attribute != nil {
			candidates = append(candidates, localStates(dir)...)
			entries, _ := os.ReadDir(dir)
			for _, entry := range entries {
				if sub := filepath.Join(dir, entry.Name()); entry.IsDir() && buildFile(sub) == "" && !r.module.IsModule(sub) {
					candidates = append(candidates, localStates(sub)...)
				}
			}
		}
	}
	workspace := r.workspace()
	seen := []string{"", own.stateFile(workspace)}
	for _, b := range candidates {
		var s state
		if file := b.stateFile(workspace); !slices.Contains(seen, file) && loadJSON(file, &s) && !s.isEmpty() && !r.isOwned(file) {
			others, seen = append(others, b), append(seen, file)
		}
	}
	return others
}

var stateCopy = regexp.MustCompile(`^errored\.|\.backup$`)

// localStates returns a backend for each state file in a directory, whatever its name.
func localStates(dir string) (found []backend) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		name := entry.Name()
		isState := strings.HasSuffix(name, ".tfstate") || strings.HasSuffix(name, ".tfstate.d")
		if !isState && entry.Type().IsRegular() {
			head, _ := readHead(filepath.Join(dir, name))
			isState = stateHeader.Match(head)
		}
		if name = strings.TrimSuffix(name, ".d"); isState && !stateCopy.MatchString(name) {
			found = append(found, backend{local, settings{"path": name, "workspace_dir": name + ".d"}}.in(dir))
		}
	}
	return found
}

// isOwned reports whether another target uses a state file. A renamed target leaves its work directory behind, so the
// BUILD file must still have its name.
func (r *run) isOwned(file string) bool {
	build := load(buildFile(r.packageDir)) + load(buildFile(r.source))
	entries, _ := os.ReadDir(r.top)
	for _, entry := range entries {
		other := workDir{r.top, filepath.Join(r.top, entry.Name())}
		name := entry.Name()[strings.LastIndex(entry.Name(), "+")+1:]
		if other == r.workDir || !strings.Contains(build, `"`+name+`"`) {
			continue
		}
		record, _ := readRecord(other.recordFile())
		dir := other.staged(r.Module)
		if note := other.backendNote(); note.Dir != "" {
			dir = filepath.Join(r.checkout, note.Dir)
		}
		if record.in(dir).stateFile(r.workspace()) == file {
			return true
		}
	}
	return false
}
