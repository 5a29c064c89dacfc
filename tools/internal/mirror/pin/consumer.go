package pin

import (
	"cmp"
	"maps"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Consumer is what has versions: a directory, a root module or a Terragrunt unit. Each kind has a constructor, and other packages only read
// the fields.
type Consumer struct {
	Dir    string            // of the configuration, relative to the workspace; of a unit, its file
	Config *config.Directory // what it requires with its own remote modules; nil if there is no configuration
	Rule
	Scope
	Lock Lock

	IsRoot bool
	Module *Consumer   // of a root; nil if sync does not manage its module
	Roots  []*Consumer // of a directory
	Unit   *Unit       // of a unit. In a Plan, the module in the unit's directory has it too

	// Only in the consumers of a Plan.
	former  *config.Directory // read with the modules that were locked before the run
	peer    *Consumer         // of a unit and the module in its directory the other, which has the same lock file
	sharers []*Consumer       // the units that have a unit's lock file, with itself

	followsUnits bool // it is the template of a stack's units, and is not deployed itself
	hasCallers   bool // it is a library that follows other consumers. One that nothing calls may be a root module with a local state

	// Set by joinUnits.
	joined, formerJoined *config.Directory
	asRead               *config.Directory                        // Config without the conflicts with other consumers; nil if there is none
	limits               map[provider.Address]provider.Constraint // on an upgrade, by all units of its template's lock file
}

// Rule is what BUILD files say about a directory or a root.
type Rule struct {
	Label           string // empty for a directory that sync does not manage
	ToolVersion     string // the version attribute of its rule, or of the rule of its module
	IsGenerated     bool   // sync maintains its rule
	Listed          bool   // its rule lists its versions, or is going to
	HasKeepComment  bool   // on that list, or something else prevents sync from editing it
	WithKeepComment Lists  // the single elements that have a `# keep` comment
	HasHiddenRoots  bool   // a directory has roots in a macro or a comprehension
	HasUnseenRoots  bool   // some of those are not among Roots either, which has the rules that sync can read but not edit

	GoneRoots []string // of a directory: the roots without a rule that the inventory remembers, by the names of their sections
}

// HasRule reports whether a BUILD file has a rule for the consumer, or sync is going to write one. Without a rule, only its record and a
// .terraform.lock.hcl can record the consumer's versions.
func (r Rule) HasRule() bool { return r.Label != "" }

// Scope says how the lock target covers a directory or a unit.
type Scope struct {
	Gathered   bool      // the lock target covers it
	IsMatched  bool      // by a pattern in the requirements of the lock target
	IsRootless bool      // it has no rule, and sync would give it no root
	Unmanaged  Unmanaged // if it has no rule
	CopiesFrom []string  // the directories whose files Terragrunt may copy into this one. It counts as their caller
}

// NewDirectory returns the consumer of a module's directory.
func NewDirectory(dir string, read *config.Directory, rule Rule, scope Scope, lock Lock) *Consumer {
	return &Consumer{Dir: dir, Config: read, Rule: rule, Scope: scope, Lock: lock}
}

// NewRoot returns the consumer of a root module, and adds it to the Roots of its directory. A root that lists no versions uses those of
// that directory, which is nil if sync does not manage it.
func NewRoot(dir *Consumer, rule Rule) *Consumer {
	if dir == nil {
		return &Consumer{IsRoot: true, Rule: rule}
	}
	root := &Consumer{IsRoot: true, Rule: rule, Module: dir, Dir: dir.Dir, Config: dir.Config, CopiesFrom: dir.CopiesFrom}
	dir.Roots = append(dir.Roots, root)
	return root
}

// NewUnit returns the consumer for the source of the Terragrunt unit that a file configures.
func NewUnit(file string, read *config.Directory, unit Unit, scope Scope, lock Lock) *Consumer {
	return &Consumer{Dir: file, Config: read, Unit: &unit, IsGenerated: true, Scope: scope, Lock: lock}
}

// WithLocks returns copies of consumers, each with its complete Lock. A constructor gets only what the directory itself tells: whether a
// file is written, linked or tracked depends on the other consumers, or takes one Git command for all.
func WithLocks(consumers []*Consumer, locks map[*Consumer]*Lock) []*Consumer {
	clones := cloneConsumers(consumers)
	for i, c := range consumers {
		clones[i].Lock = *locks[c]
	}
	return clones
}

// Unmanaged is what BUILD files say about a directory that sync does not manage. Its roots are no consumers, and share its versions.
type Unmanaged struct {
	Modules        []string // labels
	Roots          []string // labels, of any package
	HasUnseenRoots bool     // in a macro or a comprehension
}

// asWhole returns the names that stand for the consumer with all roots that use its versions.
func (c *Consumer) asWhole() []string {
	if c.IsUnit() {
		return []string{c.Name(), c.LockDir()}
	}
	return append([]string{c.Name()}, c.Unmanaged.Modules...)
}

// Name returns the label, or else the directory.
func (c *Consumer) Name() string { return cmp.Or(c.Label, c.Dir) }

// RootFlag returns the flag that limits an upgrade to the consumer.
func (c *Consumer) RootFlag() string {
	return "--root=" + cmp.Or(c.Label, "/"+path.Join("/", c.LockDir()))
}

// moduleName returns a value for --root that selects a directory as a whole.
func (c *Consumer) moduleName() string {
	if len(c.Unmanaged.Modules) > 0 {
		return c.Unmanaged.Modules[0]
	}
	return cmp.Or(c.Label, "/"+path.Join("/", c.Dir))
}

// section returns the name of a root in the record of its directory, and "" for any other consumer.
func (c *Consumer) section() string {
	if !c.IsRoot {
		return ""
	}
	return tfversions.TargetName(c.Dir, c.Label)
}

// IsRecorded reports whether the directory of a consumer gets a record, unless the mirror is hand-written.
func (c *Consumer) IsRecorded() bool {
	return c.hasConfig() && (c.Directory().Gathered || c.Unit != nil || !c.isCovered())
}

// FollowsCallers reports whether the consumer of a Plan is a library that other consumers call.
func (c *Consumer) FollowsCallers() bool { return c.hasCallers }

// CannotBePlanned reports whether the consumer of a Plan is a module that only a caller can run, even if that is in another repository.
// A root module without a backend, as in a first trial, has a provider block or needs no input.
func (c *Consumer) CannotBePlanned() bool {
	return c.IsValid() && c.isLibrary() && !c.isDeployed() && c.Config.HasUnsetVariable()
}

// callsInDirectory returns the calls of all consumers that share a record with this one.
func (c *Consumer) callsInDirectory() []config.RemoteCall {
	calls := c.Directory().Config.Calls
	for _, other := range append(slices.Clip(c.Directory().Roots), c.Directory().peer) {
		if other != nil && other.Config != c.Directory().Config {
			calls = append(slices.Clip(calls), other.Config.Calls...)
		}
	}
	return calls
}

func (c *Consumer) hasConfig() bool { return c.Config != nil }

// IsValid reports whether the configuration was read without errors.
func (c *Consumer) IsValid() bool { return c.hasConfig() && len(c.Config.Errors) == 0 }

// beforeRun returns the consumer with the remote modules that it had.
func (c *Consumer) beforeRun() *Consumer {
	before := *c
	before.Config = c.former
	before.joined = c.formerJoined
	return &before
}

func (c *Consumer) isGathered() bool { return c.Gathered && c.IsValid() }

// wants returns what the consumer's configuration says about a provider.
func (c *Consumer) wants(use Use, tool provider.Tool) []config.Want {
	return c.Config.Wants[addressOf(sourceQuestion{use.Source, tool})] // a module has no address
}

// required returns the uses of a consumer without versions.
func (c *Consumer) required(tool provider.Tool) (uses []Use) {
	if !c.IsValid() {
		return nil
	}
	for _, a := range slices.SortedFunc(maps.Keys(c.Config.Constraints), provider.Address.Compare) {
		uses = append(uses, Use{Requirement: OfProvider(a, c.Config.Constraints[a])})
	}
	for _, call := range c.resolvedCalls() {
		if r := ParseModule(call.Source, call.Version, tool); r.Source != "" {
			uses = append(uses, Use{Requirement: r, Call: call})
		}
	}
	return uses
}

func (c *Consumer) resolvedCalls() []config.RemoteCall {
	return filter(c.Config.Calls, func(call config.RemoteCall) bool { return call.Found != nil })
}

// Directory returns the consumer that owns the configuration and the lock file.
func (c *Consumer) Directory() *Consumer { return cmp.Or(c.Module, c) }

// isFixedByComment reports whether the consumer's version of a source cannot be rewritten.
func (c *Consumer) isFixedByComment(r Requirement, tool provider.Tool) bool {
	kept, _ := c.WithKeepComment.Versions(r, tool)
	return c.HasKeepComment || len(kept) > 0
}

// fixedByComment returns a directory or one of its roots if that rule's commit of a branch cannot be rewritten, or else nil. Bazel fetches
// only the packages that a rule lists, so the directory could not run another commit.
func (c *Consumer) fixedByComment(branch string) *Consumer {
	isOfBranch := func(name string) bool { return module.WithoutCommit(name) == branch }
	return xslices.Find(c.withRoots(), func(holder *Consumer) bool {
		return holder.HasKeepComment || slices.ContainsFunc(holder.WithKeepComment.Modules, isOfBranch)
	})
}

// follows reports whether c is a root that uses the versions of its directory.
func (c *Consumer) follows() bool { return c.Module != nil && !c.Listed }

// servesUnlisted reports whether a directory decides for a rule that gets the whole mirror.
func (c *Consumer) servesUnlisted() bool {
	switch {
	case c.IsRoot:
		return false
	case !c.Listed, c.HasHiddenRoots:
		return true
	}
	return slices.ContainsFunc(c.Roots, (*Consumer).follows)
}

// hasState reports whether a consumer is a root, or stands for roots that sync cannot edit.
func (c *Consumer) hasState() bool { return c.IsRoot || c.HasHiddenRoots }

// isCovered reports whether a directory is a library without entries of its own. It takes the providers of its callers.
func (c *Consumer) isCovered() bool { return !c.hasState() && !c.Gathered && len(c.Roots) == 0 }

// IsReported reports whether messages name the consumer. The roots of a module stand for it.
func (c *Consumer) IsReported() bool { return len(c.Roots) == 0 || c.HasHiddenRoots }

// withRoots returns a directory and its roots.
func (c *Consumer) withRoots() []*Consumer { return append([]*Consumer{c}, c.Roots...) }

// cloneConsumers returns copies that refer to each other as the consumers do.
func cloneConsumers(consumers []*Consumer) (clones []*Consumer) {
	cloneOf := map[*Consumer]*Consumer{}
	for _, c := range consumers {
		clone := *c
		clone.Module = cloneOf[c.Module]
		clone.Roots = nil
		if clone.Module != nil {
			clone.Module.Roots = append(clone.Module.Roots, &clone)
		}
		cloneOf[c] = &clone
		clones = append(clones, &clone)
	}
	return clones
}

// CalledDir returns the directory of a consumer's local call, relative to the workspace.
func (c *Consumer) CalledDir(call config.Call, mirrorDir string) string {
	if !c.HasRule() { // sync has not converted its paths
		return path.Join(mirrorDir, call.Dir)
	}
	return call.Dir
}

// isLibrary reports whether a consumer is a module without a root. One that the lock target lists, and that sync does not manage,
// counts as a root.
func (c *Consumer) isLibrary() bool {
	return c.IsRootless || c.followsUnits || c.HasRule() && !c.hasState() && len(c.Roots) == 0
}

// canLead reports whether libraries may follow a consumer. The roots of a module stand for it, and the callers of a covered library too.
func (c *Consumer) canLead() bool { return c.hasConfig() && c.IsReported() && !c.isCovered() }

// IsContradicted reports whether the chosen modules have made a consumer invalid, as by constraints that exclude each other.
func (c *Consumer) IsContradicted() bool { return c.beforeRun().IsValid() && !c.IsValid() }

func (c *Consumer) hasProviders() bool {
	return len(c.Config.Constraints) > 0 || c.peer != nil && len(c.peer.Config.Constraints) > 0
}

func (c *Consumer) requires(source string, tool provider.Tool) bool {
	a, _ := provider.ParseAddress(source, tool)
	_, isPublished := c.Config.Constraints[a]
	_, isBuilt := c.Config.Built[a]
	return isPublished || isBuilt
}

func (c *Consumer) hasTree() bool {
	isInUnit := !c.IsUnit() && c.isEvaluated() // the unit's tree has both
	return c.IsValid() && c.IsReported() && !isInUnit
}

// isDeployed reports whether a consumer with a configuration has a backend or a provider block. Terragrunt may generate both for a unit,
// and the rule of a root may supply the backend.
func (c *Consumer) isDeployed() bool {
	if c.Unit != nil && !c.followsUnits || c.hasState() || len(c.Unmanaged.Roots) > 0 {
		return true
	}
	return c.Config.HasBackend || c.Config.HasProviderBlock
}

// Lock says whose a directory's .terraform.lock.hcl is. The zero value is the user's file, if there is one. A file that a run has
// generated has no versions, and so is like none.
type Lock struct {
	IsWritten   bool // by the lock target, which has lock_files
	IsUntracked bool // other checkouts do not have it
	IsIgnored   bool // by Git, so they never will
	IsEmpty     bool // it is the user's, and has no providers yet
	IsLinked    bool // another directory has the same file, through a symbolic link
	IsForeign   bool // it is that of a template in a Git submodule, at which the patterns stop
	HasLostMark bool // it is a generated one that plain init has rewritten, so its versions do not count

	InSource map[string]string // versions by provider, in the tracked file of a unit's local source

	yields  bool // to the directory's pins; set in the consumers of a Plan
	isCache bool // it yields, and with_mirror keeps it up to date; likewise
}

// ContradictedPins returns the entries in the lists of a directory and its roots for which its lock file has another version.
func (c *Consumer) ContradictedPins(lists map[string]Lists, tool provider.Tool) (entries []string) {
	for _, holder := range c.withRoots() {
		for source, version := range c.Config.Locked {
			listed, _ := lists[holder.Label].Versions(Requirement{Kind: Provider, Source: source}, tool)
			if len(listed) > 0 && !slices.Contains(listed, version) {
				entries = append(entries, source+":"+highest(listed))
			}
		}
	}
	return entries
}

// hasLock reports whether a directory has a lock file that no run has generated.
func (c *Consumer) hasLock() bool { return len(c.Config.Locked) > 0 || c.Lock.IsEmpty }

// isBound reports whether a directory has a lock file that comes before its pins.
func (c *Consumer) isBound() bool { return c.hasLock() && !c.Lock.yields }

// sharesLock reports whether one lock file decides on the providers of all roots of a directory.
func (c *Consumer) sharesLock() bool { return c.Lock.IsWritten || c.isBound() }

// mayRequireMore reports whether a part of the configuration could not be read, so that any entry of its lock file may be required.
func (c *Consumer) mayRequireMore() bool {
	return len(c.Config.Unknown)+len(c.Config.Warnings) > 0 || c.Config.HasUnresolved()
}

// knowsAllOfLock reports whether c is a directory with a tracked lock file, and all that may need a provider in that file is known.
func (c *Consumer) knowsAllOfLock() bool {
	switch {
	case c.IsRoot, !c.IsValid(), c.Unit != nil:
		return false
	case c.Lock.IsUntracked, c.Lock.IsLinked:
		return false
	case c.mayRequireMore():
		return false
	}
	keepsOwnList := func(c *Consumer) bool { return !c.Listed || c.HasKeepComment } // so nothing tells what its state has
	return !slices.ContainsFunc(c.withRoots(), keepsOwnList)
}
