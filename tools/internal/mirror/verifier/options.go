package verifier

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Rule: Options hold only what is known before any version is chosen. Whatever depends on the chosen versions belongs in Job.

// Mode says what a run does with the facts that it has verified. doc.go has a table of what each mode trusts.
type Mode int

// The values of Mode.
const (
	Write     Mode = iota // returns the edits that record the facts
	Check                 // --check: returns the differences from the recorded facts
	CheckFull             // --check=full: a Check that also computes every h1: hash from its package
)

// forResolver returns the same mode for package resolve, which computes no h1: hashes, and so has no CheckFull.
func (m Mode) forResolver() resolve.Mode {
	if m == Write {
		return resolve.Write
	}
	return resolve.Check
}

// Options are what a command asks for. They come from its flags and its manifest.
type Options struct {
	Mode    Mode
	Base    string // --base: the Git revision whose facts are trusted; only for Check and CheckFull
	Refresh bool   // --refresh: Write does not trust HEAD
	// IsUnused reports whether a version is in the mirror only for a rollback or an open branch. It may be nil.
	IsUnused func(source, version string) bool
	// TrustsRecordedModules has the recorded packages of remote modules used without a download. Sync sets it.
	TrustsRecordedModules bool

	Request   *fact.Request // the manifest
	Lockfile  string        // the path of MODULE.bazel.lock
	Extension lockfile.ID   // the module extension whose facts are read and written
	// Committed returns the facts of Base, or of HEAD if there is no base. All steps of a command share them, so none may change them.
	Committed func() (fact.Facts, error)
	// IsJustRecorded says that Bazel has changed the lock file while it started this run. The extension does not report new signers, so
	// the verifier then reports every signer that is not committed.
	IsJustRecorded bool
	MergeStep      lockfile.MergeStep // matters only while Git lists the lock file as unmerged

	Source  *source.Set // sends the requests to registries and mirrors
	ToolKey string      // an armored key that signs the tools in place of the built-in key, or empty

	DependencyLocks []string // the paths of the .terraform.lock.hcl files to write or check, each in the directory of its root module
	DataDir         string   // TF_DATA_DIR, where the modules of those directories are installed; if empty, .terraform

	// These functions inform the user.
	Step     func(text string)                        // a step begins
	Notice   func(text string)                        // the text must stay visible after the step; only package locktarget calls it
	Waiting  func(path string)                        // another run has locked the file
	Progress func(what string, received, total int64) // a package is being downloaded for its h1: hash
}

// validate refuses combinations that have no meaning.
func (o Options) validate() error {
	switch {
	case o.Base != "" && o.Mode == Write:
		return errors.New("--base requires --check")
	case o.Base != "" && isLink(o.Lockfile):
		return fmt.Errorf("%s is a symbolic link, which --base cannot follow in git; commit the file itself", o.Lockfile)
	case len(o.Request.Facts) > 0:
		return errors.New(`the manifest has "facts"; lock takes those of MODULE.bazel.lock, so remove the field`)
	}
	named := map[string]bool{fsutil.Canonical(o.Lockfile): true}
	for _, path := range o.DependencyLocks {
		if named[fsutil.Canonical(path)] {
			return fmt.Errorf("--lockfile and --dependency-lock name one file twice, %s.\n"+
				"--dependency-lock takes a file like .terraform.lock.hcl", path)
		}
		named[fsutil.Canonical(path)] = true
	}
	return nil
}

func isLink(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode()&fs.ModeSymlink != 0
}
