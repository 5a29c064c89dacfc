package pin

import (
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
)

// Five kinds of files record versions: locked.tfversions, MODULE.bazel.lock (the facts), mirror_json, BUILD files (the lists of their
// rules) and .terraform.lock.hcl. Other packages parse these files, and pass their contents as Files.
//
// The working tree and a commit have the same form, so State reads both.
//
// A list repeats the record, so it says what a rule has had only where the record cannot: with a hand-written mirror, in the former
// format, or if the lock target may not edit the list. For example, suppose that //app:dev and //app:prod have these lists:
//
//	providers = ["acme/widget"]          dev has no version of widget, and gets every version in the mirror
//	providers = ["acme/widget:1.0.0"]    prod has widget 1.0.0, and gets no other provider

// Files are the contents of the files that record versions, in the working tree or in a commit.
type Files struct {
	Tool       provider.Tool
	Facts      fact.Facts
	MirrorJSON mirrorjson.File
	MirrorDir  string // the directory of mirror_json, to which the files of a configuration are relative
	Book       tfversions.Book
	Lists      map[string]Lists             // by the label of the rule
	Locks      map[string]map[string]string // the versions in each .terraform.lock.hcl, by directory and source
	IsCorrupt  bool                         // MODULE.bazel.lock or mirror_json cannot be parsed

	IsHandWritten bool // no mirror_json is maintained, so there is no Book, and directories have the versions of the entries

	// Converted has the directories whose records come from a mirror_json in the former format.
	Converted map[string]bool

	// Moves are the renames since the files were written. Book, Lists and Locks already have the present paths.
	Moves Moves

	// Lacks reports whether the commit has no such directory or unit. It may be nil, and then nothing is missing.
	Lacks func(dir string) bool

	// ReadCommitted returns a file of the commit, or of the last commit if these are the files of the working tree. The result is empty if
	// that file is unavailable. The function may be nil.
	ReadCommitted func(name string) []byte

	// HeadFacts returns the facts of the last commit. Only the working tree has this function, and it may be nil there too.
	HeadFacts func() fact.Facts
}

// lacks reports whether the files are those of a commit that does not have a directory or unit.
func (f Files) lacks(dir string) bool { return f.Lacks != nil && f.Lacks(dir) }

// Lists are the providers and remote_modules attributes of a rule.
type Lists struct {
	IsRoot             bool     // the rule is that of a root module
	Present            bool     // the providers attribute is a literal list
	Providers, Modules []string // the elements, such as acme/widget:1.0.0 and acme/net/aws/1.0.0
	IsRestored         bool     // the root succeeds a root whose rule is gone. The lists are that rule's, if the last commit has it
	IsUnrecorded       bool     // the root is new, or has another label or module than the records know
	Module             string   // the directory of a root's module; only the lists of a commit have it
}

// HasVersions reports whether the lists pin anything: a remote module, or a provider with its version.
func (l Lists) HasVersions() bool {
	return len(l.Modules) > 0 || slices.ContainsFunc(l.Providers, func(entry string) bool {
		_, version := config.SplitEntry(entry)
		return version != ""
	})
}

// IsAbsent reports whether the rule has neither a literal list of providers nor any pinned version.
func (l Lists) IsAbsent() bool { return !l.Present && !l.HasVersions() }

// Versions returns the listed versions of a source. isOpen says that the rule gets every version in the mirror, because it has no literal
// list of providers, or because it lists the source without a version.
func (l Lists) Versions(r Requirement, tool provider.Tool) (versions []string, isOpen bool) {
	entries, separator := l.Providers, ":"
	if r.Kind == Module {
		entries, separator = l.Modules, "/"
	}
	name := Short(r.Source, tool)
	isOpen = !l.Present
	for _, entry := range entries {
		entry = Short(entry, tool)
		endOfName := strings.LastIndex(entry, separator)
		switch {
		case strings.EqualFold(entry, name):
			isOpen = true
		case endOfName >= 0 && strings.EqualFold(entry[:endOfName], name):
			versions = append(versions, entry[endOfName+1:])
		}
	}
	return versions, isOpen
}
