package pin

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
)

// Target is what has versions: a root module, or the directory of a module. A root that lists none uses its directory's.
type Target struct {
	Label  string // empty for a directory that sync does not manage
	Dir    string // of the configuration, relative to the workspace
	IsRoot bool
	Module *Target   // of a root; nil if sync does not manage its module
	Roots  []*Target // of a directory

	// Config is what it requires with its own remote modules. It is nil if there is no configuration.
	Config *config.Directory

	IsGenerated bool  // sync maintains its rule
	Listed      bool  // its rule lists its versions, or is going to
	Kept        bool  // that list cannot be edited
	KeptEntries Lists // the elements with a `# keep` comment

	// Only for directories.

	HasHiddenRoots bool // in a macro or a comprehension
	Gathered       bool // mirror_json has its requirements
	WritesLock     bool // the lock target maintains its .terraform.lock.hcl
	IgnoresLock    bool // Git ignores that file

	Uses []Use // set by a Planner
}

// Use is the version of a provider in a target, or that of one call of a remote module.
type Use struct {
	Requirement
	Call    config.RemoteCall // of a module
	Version string            // empty if none could be chosen, or the module is not in a registry
	Old     string            // empty if the target had none
	Cause   Cause             // of a difference between the two

	IsNotFound bool // the registry has no such source
}

// Name returns the label, or else the directory.
func (t *Target) Name() string { return cmp.Or(t.Label, t.Dir) }

// holder names the target in mirror_json.
func (t *Target) holder() string {
	if t.IsRoot {
		return t.Label
	}
	return t.Dir
}

// IsValid reports whether the configuration was read without errors.
func (t *Target) IsValid() bool { return t.Config != nil && len(t.Config.Errors) == 0 }

// Find returns the use of a provider, or of a module at a call site. It is zero if there is none.
func (t *Target) Find(source, site string) Use {
	for _, use := range t.Uses {
		if use.Source == source && use.Call.Site == site {
			return use
		}
	}
	return Use{}
}

// wants returns what the target's configuration says about a provider.
func (t *Target) wants(use Use, tool provider.Tool) []config.Want {
	a, _ := provider.ParseAddress(use.Source, tool) // a module has none
	return t.Config.Wants[a]
}

// dependsOnEntries reports whether neither a list nor a lock file tells the version of a use by itself.
func (t *Target) dependsOnEntries(use Use) bool {
	if use.Kind == Provider {
		return !t.Listed && t.Config.Locked[use.Source] == ""
	}
	return !t.Listed || slices.ContainsFunc(t.Config.Calls, func(other config.RemoteCall) bool {
		return other.Site != use.Call.Site && other.Found != nil && path.Dir(other.Found.Package) == use.Source
	})
}

// directory returns the target that owns the configuration and the lock file.
func (t *Target) directory() *Target { return cmp.Or(t.Module, t) }

// keeps reports whether the target's version of a source cannot be rewritten.
func (t *Target) keeps(r Requirement, tool provider.Tool) bool {
	kept, _ := t.KeptEntries.Versions(r, tool)
	return t.Kept || len(kept) > 0
}

// follows reports whether t is a root that uses the versions of its directory.
func (t *Target) follows() bool { return t.Module != nil && !t.Listed }

// servesUnlisted reports whether a directory decides for a rule that gets the whole mirror.
func (t *Target) servesUnlisted() bool {
	return !t.IsRoot && (!t.Listed || t.HasHiddenRoots || slices.ContainsFunc(t.Roots, (*Target).follows))
}

// isCovered reports whether a directory is a library without entries of its own. It takes the providers of its callers.
func (t *Target) isCovered() bool {
	return !t.IsRoot && !t.Gathered && !t.HasHiddenRoots && len(t.Roots) == 0
}

// sharesLock reports whether one lock file decides on a provider for all roots of a directory.
func (t *Target) sharesLock(source string) bool {
	return t.WritesLock || !t.IgnoresLock && t.Config.Locked[source] != ""
}

// IsReported reports whether messages name the target. The roots of a module stand for it.
func (t *Target) IsReported() bool { return len(t.Roots) == 0 || t.HasHiddenRoots }

// MovesLock reports whether the directory's lock file has to be rewritten for its versions to take effect.
func (t *Target) MovesLock() bool {
	return !t.IsRoot && slices.ContainsFunc(t.Uses, t.movesLock)
}

func (t *Target) movesLock(use Use) bool {
	locked := t.Config.Locked[use.Source]
	if locked == "" || use.Version == "" || locked == use.Version {
		return false
	}
	return use.Cause == ByUpgrade || use.Cause == ByMerge && !t.IgnoresLock
}

// Lists are the providers and remote_modules attributes of a rule.
type Lists struct {
	Present            bool // providers is a literal list
	Providers, Modules []string
}

// HasVersions reports whether the lists pin anything.
func (l Lists) HasVersions() bool {
	return len(l.Modules) > 0 || slices.ContainsFunc(l.Providers, func(entry string) bool {
		_, version := config.SplitEntry(entry)
		return version != ""
	})
}

// Versions returns the listed versions of a source. isOpen says that the rule gets every version in the mirror.
func (l Lists) Versions(r Requirement, tool provider.Tool) (versions []string, isOpen bool) {
	entries, separator := l.Providers, ":"
	if r.Kind == Module {
		entries, separator = l.Modules, "/"
	}
	name := Short(r.Source, tool)
	isOpen = !l.Present
	for _, entry := range entries {
		entry = Short(entry, tool)
		isOpen = isOpen || strings.EqualFold(entry, name)
		if end := strings.LastIndex(entry, separator); end >= 0 && strings.EqualFold(entry[:end], name) {
			versions = append(versions, entry[end+1:])
		}
	}
	return versions, isOpen
}
