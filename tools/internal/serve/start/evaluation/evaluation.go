// Package evaluation derives from a checkout's committed files what Bazel would tell the helper, so that a short command need not start it.
//
// With complete facts, the extension is a pure function of those files. So this package runs MODULE.bazel, and then the extension's own
// implementation, from the archive that MODULE.bazel names. No rule about trust is written here. The steps are:
//
//  1. module_file.go runs MODULE.bazel and its includes, and collects the tags.
//  2. options.go reads the rc files, and the scripts around Bazel.
//  3. rules.go finds and verifies the archive, and compares the helper with it.
//  4. extension.go calls the extension, in the interpreter of bzl.go, with the context of context.go, which can only read the checkout.
//     tf/private/repositories/hub_settings.bzl turns the hub's description into settings.
//
// Every error means only that Bazel has to decide. Its first line is the reason, and Bazel words any advice. So nothing here emulates what
// is rare. A name that the interpreter lacks, a process and a download are errors. The lock file's moduleExtensions are never read.
package evaluation

import (
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/rulesarchive"
	"rules_tf_mirror/tools/internal/serve/checkout/staleness"
	"rules_tf_mirror/tools/internal/serve/packages/ondemand"
	"rules_tf_mirror/tools/internal/serve/packages/store"
	"rules_tf_mirror/tools/internal/serve/remember"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/bazel"
	"rules_tf_mirror/tools/internal/support/git"
)

const (
	moduleName    = "rules_tf_mirror"
	canonicalName = moduleName + "+" // in every Bazel that has facts
	extensionID   = "@@" + canonicalName + "//tf:extensions.bzl%tf_repositories"
	lockfileName  = "MODULE.bazel.lock"
)

// Request names a checkout.
type Request struct {
	Workspace string // absolute, and without symbolic links
	Bazel     string // the program that would be started instead; may be empty
	Cache     string // a repository cache besides those of the rc files; may be empty
	Sources   string // the digest of the helper's sources; empty if it is unknown

	// Parse answers a request of `tfmirror parse`.
	Parse func(request []byte) (response []byte, _ error) `json:"-"`
	// Warn gets the extension's warnings. Like Bazel, Settings repeats them only after a file has changed.
	Warn func(text string) `json:"-"`
}

// result is what Settings caches between commands, until a file that was read changes.
type result struct {
	Settings  wrapper.Settings
	LocalTool string // of tf.local, as the manifest has it

	RelativeImports []string // see bazelrc.Options
	OwnArchives     []string // see checkout.ownArchives
}

// Settings returns what `:with_mirror_on_demand` would give the wrapper, without starting Bazel, except that the packages come from the
// store. The result is cached until a file that was read changes. An error means that Bazel has to decide.
func Settings(r Request) (wrapper.Settings, error) {
	if lockfile.MayHaveBeenDeleted(filepath.Join(r.Workspace, lockfileName)) {
		return wrapper.Settings{}, errDeleted
	}
	key := []any{r}
	for _, name := range []string{"BAZELRC", "BAZEL_REAL", bazel.WrapperVariable, "HOME", "USER", "XDG_CACHE_HOME"} {
		key = append(key, os.Getenv(name))
	}
	remembered, err := remember.Value(key, func(watch func(string)) (result, error) {
		e, err := evaluate(r, watch)
		if err != nil {
			return result{}, err
		}
		return e.result()
	})
	if err == nil {
		err = checkWorkingDirectory(r.Workspace, remembered.RelativeImports)
	}
	if err != nil {
		return wrapper.Settings{}, err
	}
	s := remembered.Settings
	if touched, today := remember.NoteOf(key, "touched"), time.Now().UTC().Format(time.DateOnly); touched.Read() != today {
		touchArchives(s.Store, s, remembered.OwnArchives) // a result may be remembered for months
		touched.Write(today)
	}
	if s.Program, err = localProgram(remembered.LocalTool); err != nil {
		return s, err
	}
	return s.WithStore(*s.Store)
}

var errDeleted = errors.New("only Bazel's output base tells whether the lock file was deleted")

// evaluated is a checkout whose extension has run.
type evaluated struct {
	checkout
	served
	rules rulesarchive.Files
}

// evaluate runs MODULE.bazel, reads the rc files, and runs the extension from the verified archive of rules_tf_mirror. It calls watch for
// each file that the result depends on. After a success, it marks the locked archives as used.
func evaluate(r Request, watch func(file string)) (evaluated, error) {
	c, err := readCheckout(r, watch)
	if err != nil {
		return evaluated{}, err
	}
	rules, err := c.readRules()
	if err != nil {
		return evaluated{}, err
	}
	s, err := c.runExtension(rules)
	e := evaluated{c, s, rules}
	if err == nil {
		touchArchives(e.store(), e.Settings, e.ownArchives())
	}
	return e, err
}

// store returns the store that unpacks this checkout's packages from its repository caches.
func (e evaluated) store() *store.Store {
	return &store.Store{Archives: e.options.caches, Platform: e.options.platform, Tool: e.Settings.Tool, ToolSHA256: e.Tool.SHA256}
}

// touchArchives updates the modification times of the locked archives and of ownArchives in the repository caches, as Bazel does for the
// files that it uses, because jobs prune their caches by age. It covers every locked package, since the next job may plan another
// directory.
func touchArchives(in *store.Store, s wrapper.Settings, ownArchives []string) {
	in.TouchArchives(s.Mirror, s.Programs)
	in.Archives.Touch(ownArchives...)
}

// ownArchives returns the SHA-256 checksums of the archive of rules_tf_mirror and of this platform's helper, as MODULE.bazel has them.
func (c checkout) ownArchives() []string {
	checksums := []string{hex.EncodeToString(c.rulesChecksum())}
	for _, t := range c.module.tags["tfmirror"] {
		checksums = append(checksums, textOf(entriesOf(t.attrs["sha256"])[hostPlatform]))
	}
	return checksums
}

// result completes the extension's settings with the workspace, the rc files' options, the store and the record of the locked files. It
// fails if a file has changed since it was read.
func (e evaluated) result() (result, error) {
	s := e.Settings
	s.Workspace, s.FastPlans = e.Workspace, e.options.fastPlans
	s.OnDemand = &ondemand.Fetcher{Client: e.Bazel, Workspace: e.Workspace, Tool: e.Tool}
	s.Store = e.store()
	mirrorJSON := slices.Clone(e.request.OtherMirrorJSON)
	if s.Mirror.MirrorJSON != "" {
		mirrorJSON = append(mirrorJSON, s.Mirror.MirrorJSON)
	}
	var err error
	s.Shell, err = staleness.Take(e.Workspace, extensionID, mirrorJSON)
	if err == nil && !e.files.areUnchanged() { // the record must describe what the extension has read
		err = errors.New("a file has changed meanwhile")
	}
	r := result{Settings: s, RelativeImports: e.options.relativeImports, OwnArchives: e.ownArchives()}
	if e.Tool.SHA256 == "" { // //tf:version overrules tf.local
		r.LocalTool = e.request.LocalTool
	}
	return r, err
}

// checkout is what is read before the extension runs: MODULE.bazel and the rc files.
type checkout struct {
	Request
	files   *files
	module  moduleFile
	options options

	commit *git.Revision   // the commit whose files these are; set only by the method at
	exists map[string]bool // the files that this commit has, by path
}

// readCheckout runs MODULE.bazel and reads the rc files. It reads the rc files even if MODULE.bazel fails, so that watch sees them too.
func readCheckout(r Request, watch func(file string)) (c checkout, _ error) {
	c = checkout{Request: r, files: newFiles(r.Workspace, watch)}
	var moduleErr, optionsErr error
	c.module, moduleErr = runModuleFile(c.files)
	c.options, optionsErr = readOptions(r, c.module, watch)
	return c, errors.Join(moduleErr, optionsErr)
}

// Fingerprint returns a digest of MODULE.bazel, its includes, the rc files and the scripts around Bazel. It works even if only Bazel can
// evaluate them.
func Fingerprint(workspace string) string {
	var digests []string
	_, _ = readCheckout(Request{Workspace: workspace}, func(file string) { digests = append(digests, digest.File(file)) })
	return digest.Of(digests)
}

// reason is an errors.ErrUnsupported that has only its own text.
type reason string

func (r reason) Error() string { return string(r) }
func (reason) Unwrap() error   { return errors.ErrUnsupported }

// unsupported returns an errors.ErrUnsupported whose text says why Bazel has to decide.
func unsupported(format string, args ...any) error { return reason(fmt.Sprintf(format, args...)) }
