// Package staleness notices that a checkout locks something else than it did when with_mirror set a shell up. Such a shell has
// the old mirror, and would take directories back to the old versions.
package staleness

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/remember"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

const bazelLockfile = "MODULE.bazel.lock"

// ErrStale says that with_mirror has to run again.
var ErrStale = errors.New("the mirror of this shell is outdated")

// ErrStaleBundle is ErrStale for a bundle, which cannot renew itself.
var ErrStaleBundle = errors.New("the bundle was exported with other locked versions")

// Baseline has digests of what a checkout locked when a shell was set up, or a bundle was exported. The zero value accepts every checkout.
type Baseline struct {
	Workspace  string `json:"workspace"`        // the checkout that set the shell up
	Extension  string `json:"extension"`        // whose facts count
	Flags      string `json:"flags"`            // of Bazel, quoted, for Advice
	OnlyLocked bool   `json:"locked,omitempty"` // likewise
	IsBundle   bool   `json:"bundle,omitempty"` // it was taken at the export of a bundle
	Files      []File `json:"files"`

	IsShortCommand bool `json:"short_command,omitempty"` // a short command has taken it, so Advice needs no Bazel
}

// File has the digests of MODULE.bazel.lock or of a mirror_json.
type File struct {
	Name    string `json:"name"`    // relative to the checkout
	Bytes   string `json:"bytes"`   // a digest, which spares parsing an unchanged file
	Content string `json:"content"` // a digest of what the file locks; empty if that is nothing

	Releases string `json:"releases,omitempty"` // a digest of its facts about Terraform and OpenTofu themselves
}

// Names returns the files that Take reads: MODULE.bazel.lock, and then the mirror_json files.
func Names(mirrorJSON []string) []string { return slices.Concat([]string{bazelLockfile}, mirrorJSON) }

// Take returns the Baseline of a workspace: digests of the extension's facts in MODULE.bazel.lock, and of the mirror_json files. A file
// that is missing or cannot be parsed is no error, but one that cannot be read is.
func Take(workspace, extension string, mirrorJSON []string) (Baseline, error) {
	r := Baseline{Workspace: workspace, Extension: extension}
	for _, name := range Names(mirrorJSON) {
		file, err := r.reread(workspace, File{Name: name})
		if err != nil {
			return Baseline{}, err
		}
		r.Files = append(r.Files, file)
	}
	return r, nil
}

// Check returns ErrStale, or ErrStaleBundle for a bundle, with advice, if checkout locks something else than the baseline. Changes of
// formatting and of other extensions do not matter. A file that cannot be parsed counts as changed, and one that cannot be read gives
// another error.
//
// If checkout is empty or locks nothing with these rules, Check looks at the checkout that has set the shell up instead. If that locks
// nothing either, a shell passes, but a bundle that has locked something does not.
func (r Baseline) Check(checkout string) error {
	checkout = cmp.Or(checkout, r.Workspace)
	var changed string
	var locksSomething bool
	for _, recorded := range r.Files {
		file, err := r.reread(checkout, recorded)
		if err != nil {
			return fmt.Errorf("cannot tell whether the mirror of this shell is current: %w", err)
		}
		if file.Content != "" {
			locksSomething = true
		}
		if file.Content != recorded.Content {
			changed = file.Name
		}
	}
	if !locksSomething && checkout != r.Workspace {
		return r.Check(r.Workspace)
	}
	if changed != "" && r.IsBundle {
		return fmt.Errorf("%w: %s differs.\n%s", ErrStaleBundle, filepath.Join(checkout, changed), r.Advice(checkout))
	}
	if changed == "" || !locksSomething { // in a removed worktree, or on a branch from before the first lock, no line could renew it
		return nil
	}
	if hub.IsShort() { // the file has changed while the command ran, or belongs to another checkout
		return fmt.Errorf("%w: %s differs from what this command has read.\nRun the command again, after: source %s\n"+
			"If a short command has started this shell, leave the shell first",
			ErrStale, changed, shell.Word(filepath.Join(checkout, shortcommand.Activate)))
	}
	if name := r.FindConflict(checkout); name != "" {
		return fmt.Errorf("%w: %s has a merge conflict, so the eval line cannot update the shell here.\n"+
			"Resolve the conflict, or continue in a worktree of the last commit:\n    git worktree add --detach %s",
			ErrStale, name, shell.Word(checkout+"-rescue"))
	}
	return fmt.Errorf("%w: %s differs from what with_mirror has read.\n%s", ErrStale, changed, r.Advice(checkout))
}

// Again returns a copy of the baseline with the digests that its files have now in r.Workspace. It fails if a file exists, but cannot be
// read.
func (r Baseline) Again() (_ Baseline, err error) {
	r.Files = slices.Clone(r.Files)
	for i := 0; i < len(r.Files) && err == nil; i++ {
		r.Files[i], err = r.reread(r.Workspace, r.Files[i])
	}
	return r, err
}

// HasPackagesOf reports whether r, a result of Again, locks the same as earlier. With mayBeUnreadable, it ignores a change of
// MODULE.bazel.lock if some mirror_json has entries, since those name the packages.
func (r Baseline) HasPackagesOf(earlier Baseline, mayBeUnreadable bool) bool {
	hasEntries := slices.ContainsFunc(r.Files, func(f File) bool { return f.Name != bazelLockfile && f.Content != "" })
	return slices.EqualFunc(r.Files, earlier.Files, func(now, then File) bool {
		return now.Content == then.Content || now.Name == bazelLockfile && mayBeUnreadable && hasEntries
	})
}

// HasSameReleases reports whether checkout locks the same releases of Terraform and OpenTofu as the baseline. It is false if a file cannot
// be read.
func (r Baseline) HasSameReleases(checkout string) bool {
	return !slices.ContainsFunc(r.Files, func(recorded File) bool {
		file, err := r.reread(checkout, recorded)
		return err != nil || file.Releases != recorded.Releases
	})
}

// FindUnreadable returns the name of a file in r.Workspace that keeps Bazel from answering: one of the baseline's files or MODULE.bazel
// with a merge conflict, or a MODULE.bazel.lock that is not valid JSON. It returns "" if there is none.
func (r Baseline) FindUnreadable() string {
	if name := r.FindConflict(r.Workspace); name != "" {
		return name
	}
	file := filepath.Join(r.Workspace, bazelLockfile)
	if text, err := os.ReadFile(file); err == nil && !json.Valid(text) {
		return bazelLockfile
	}
	return ""
}

// LocksNothing reports whether checkout has neither facts nor entries, as before the lock target first runs. It is false for the zero
// Baseline, and if a file cannot be read.
func (r Baseline) LocksNothing(checkout string) bool {
	for _, recorded := range r.Files {
		if file, err := r.reread(checkout, recorded); err != nil || file.Content != "" {
			return false
		}
	}
	return len(r.Files) > 0
}

// FindConflict returns the name of the first of the baseline's files, or MODULE.bazel, that has conflict markers in checkout, or "". Such a
// file keeps with_mirror from starting.
func (r Baseline) FindConflict(checkout string) string {
	for _, file := range slices.Concat(r.Files, []File{{Name: "MODULE.bazel"}}) {
		if text, _ := os.ReadFile(filepath.Join(checkout, file.Name)); git.FindConflict(text) != nil {
			return file.Name
		}
	}
	return ""
}

// Advice returns the text that tells the user how to update a shell in checkout, with the eval line. That line repeats how the shell was
// set up: with Bazel or a short command, and with or without --locked. For a bundle, it says how to export it again.
func (r Baseline) Advice(checkout string) string {
	run := strings.TrimSpace("bazel run "+r.Flags) + " "
	if r.IsBundle {
		return "Export the bundle from this commit, and start its with_mirror again:\n    " + run + hub.Label("bundle") + " -- DIR"
	}
	command := run + hub.Label("with_mirror") + " -- --env=sh"
	if r.IsShortCommand {
		command = path.Join(shortcommand.Dir, shortcommand.WithMirror) + " --env=sh"
	}
	if r.OnlyLocked {
		command += " --locked"
	}
	return fmt.Sprintf("Start with_mirror again. To update a shell that it has set up, run this in %s:\n    eval \"$(%s)\"",
		cmp.Or(checkout, "the workspace"), command)
}

// reread returns the digests of a file as checkout has it now. If its bytes are unchanged, it returns recorded without parsing. A missing
// file locks nothing. For a file that cannot be parsed, the digest of its bytes stands for its content. It fails only if the file cannot be
// read. It may keep the hash of a large file in the user's cache.
func (r Baseline) reread(checkout string, recorded File) (File, error) {
	path := filepath.Join(checkout, recorded.Name)
	if recorded.Bytes != "" {
		if sum, _ := remember.SHA256(path); sum == recorded.Bytes {
			return recorded, nil
		}
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return File{Name: recorded.Name}, nil
	}
	if err != nil {
		return File{}, err
	}
	file := File{Name: recorded.Name, Bytes: fmt.Sprintf("%x", sha256.Sum256(text))}
	if file.Name == bazelLockfile {
		file.Content, file.Releases, err = digestFacts(text, r.Extension)
	} else {
		file.Content, err = digestEntries(text)
	}
	if err != nil { // as in a merge conflict
		file.Content = file.Bytes
	}
	return file, nil
}

// digestFacts returns a digest of the extension's facts in the text of MODULE.bazel.lock, and a digest of only those about Terraform and
// OpenTofu themselves. Either is empty if there are no such facts. It ignores the marks of unresolved entries, and the facts of stack
// files. It fails if the text or the extension's name cannot be parsed.
func digestFacts(text []byte, extension string) (content, releases string, _ error) {
	id, err := lockfile.ParseID(extension)
	if err != nil {
		return "", "", err
	}
	facts, err := lockfile.ParseFacts(bazelLockfile, text, id)
	// The mark of an unresolved entry changes with every Bazel command, and locks nothing. Nor does the fact of a stack file.
	maps.DeleteFunc(facts, func(key string, _ json.RawMessage) bool {
		return fact.ParseKey(key).Topic == fact.RetryTopic || fact.IsStackKey(key)
	})
	if err != nil || len(facts) == 0 {
		return "", "", err
	}
	content = digest.Of(facts)
	maps.DeleteFunc(facts, func(text string, _ json.RawMessage) bool {
		key := fact.ParseKey(text)
		return key.Subject != fact.OfTool || key.Source != string(provider.Terraform) && key.Source != string(provider.OpenTofu)
	})
	if len(facts) == 0 {
		return content, "", nil
	}
	return content, digest.Of(facts), nil
}

// digestEntries returns a digest of the entries in the text of a mirror_json, which does not depend on its formatting. It returns "" for an
// empty list, and fails if the text is no JSON list. A byte order mark does not matter.
func digestEntries(text []byte) (string, error) {
	var entries []any
	if err := json.Unmarshal(bytes.TrimPrefix(text, []byte("\ufeff")), &entries); err != nil || len(entries) == 0 {
		return "", err
	}
	return digest.Of(entries), nil
}
