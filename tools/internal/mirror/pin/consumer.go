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

// Consumer is anything that has its own versions: a directory, a root module or a Terragrunt unit. Each kind has a constructor, and other
// packages only read the fields.
type Consumer struct {
	Dir    string            // the configuration's directory, or a unit's file; relative to the workspace
	Config *config.Directory // its requirements, read with its versions of remote modules; nil without a configuration
	Rule
	Scope
	DependencyLock DependencyLock

	IsRoot bool        // it is the rule of a root module, as opposed to a directory or a unit
	Module *Consumer   // the directory that a root deploys; nil if sync does not manage that directory
	Roots  []*Consumer // the roots that deploy a directory
	Unit   *Unit       // set for a unit. In a Plan, the module in the unit's directory has it too

	// The remaining fields are set only in the consumers of a Plan.
	former  *config.Directory // Config, read with the versions of remote modules that were locked before the run
	peer    *Consumer         // links a Terragrunt unit and the module in its directory. They share one .terraform.lock.hcl
	sharers []*Consumer       // all units that use this unit's .terraform.lock.hcl, including itself

	followsUnits bool // it is the template of a stack's units, and is not deployed itself
	hasCallers   bool // it is a library that follows other consumers. One that nothing calls may be a root module with a local state

	// joinUnits sets these fields.
	joined, formerJoined *config.Directory                        // what Joined returns for a unit with a peer, after and before the run
	asRead               *config.Directory                        // Config before invalidate has added conflicts to it, or else nil
	limits               map[provider.Address]provider.Constraint // keep an upgrade within the constraints of all sharers
}

// Rule is what BUILD files say about a directory or a root.
type Rule struct {
	Label           string // empty for a directory that sync does not manage
	ToolVersion     string // the version attribute of its rule, or of its module's rule
	IsGenerated     bool   // sync maintains its rule
	Listed          bool   // its rule lists its versions, or is going to
	HasKeepComment  bool   // that list has a `# keep` comment, or something else prevents sync from editing it
	WithKeepComment Lists  // the elements of that list that have a `# keep` comment of their own
	HasHiddenRoots  bool   // a directory has roots in a macro or a comprehension
	HasUnseenRoots  bool   // some hidden roots are missing from Roots, which has only those that sync can read but not edit

	GoneRoots []string // the section names of a directory's roots that have lost their rule, and that the inventory remembers
}

// HasRule reports whether a BUILD file has a rule for the consumer, or sync is going to write one. Without a rule, only its record and a
// .terraform.lock.hcl can record the consumer's versions.
func (r Rule) HasRule() bool { return r.Label != "" }

// Scope says how the lock target covers a directory or a unit.
type Scope struct {
	Gathered   bool      // the lock target reads its requirements and locks them
	IsMatched  bool      // a pattern in the requirements of the lock target matches it
	IsRootless bool      // it has no rule, and sync would give it no root
	Unmanaged  Unmanaged // set if it has no rule that sync manages
	CopiesFrom []string  // the directories whose files Terragrunt may copy into this one, which is treated as their caller
}

// NewDirectory returns the consumer of a module's directory.
func NewDirectory(dir string, read *config.Directory, rule Rule, scope Scope, lock DependencyLock) *Consumer {
	return &Consumer{Dir: dir, Config: read, Rule: rule, Scope: scope, DependencyLock: lock}
}

// NewRoot returns the consumer of a root module, and adds it to dir.Roots. dir is the directory that the root deploys, or nil if sync does
// not manage that directory. A root that lists no versions uses the versions of dir.
func NewRoot(dir *Consumer, rule Rule) *Consumer {
	if dir == nil {
		return &Consumer{IsRoot: true, Rule: rule}
	}
	root := &Consumer{IsRoot: true, Rule: rule, Module: dir, Dir: dir.Dir, Config: dir.Config, CopiesFrom: dir.CopiesFrom}
	dir.Roots = append(dir.Roots, root)
	return root
}

// NewUnit returns the consumer for the source of the Terragrunt unit that a file configures.
func NewUnit(file string, read *config.Directory, unit Unit, scope Scope, lock DependencyLock) *Consumer {
	return &Consumer{Dir: file, Config: read, Unit: &unit, IsGenerated: true, Scope: scope, DependencyLock: lock}
}

// WithLocks returns copies of the consumers, each with its DependencyLock replaced by the one in locks. A constructor cannot get the
// complete DependencyLock: whether a file is written, linked or tracked depends on the other consumers, or takes one Git command for all.
func WithLocks(consumers []*Consumer, locks map[*Consumer]*DependencyLock) []*Consumer {
	clones := cloneConsumers(consumers)
	for i, c := range consumers {
		clones[i].DependencyLock = *locks[c]
	}
	return clones
}

// Unmanaged is what BUILD files say about a directory that sync does not manage. Its roots are not consumers, and use the directory's
// versions.
type Unmanaged struct {
	Modules        []string // the labels of the directory's module rules
	Roots          []string // the labels of its roots, which may be in any package
	HasUnseenRoots bool     // it has further roots in a macro or a comprehension
}

// asWhole returns the names by which a --root pattern selects the consumer, together with all roots that use its versions. They are its
// Name, and a unit's directory or the labels of an unmanaged directory's module rules.
func (c *Consumer) asWhole() []string {
	if c.IsUnit() {
		return []string{c.Name(), c.LockDir()}
	}
	return append([]string{c.Name()}, c.Unmanaged.Modules...)
}

// Name returns the consumer's label, or its Dir if it has no rule.
func (c *Consumer) Name() string { return cmp.Or(c.Label, c.Dir) }

// RootFlag returns the flag that limits an upgrade to the consumer.
func (c *Consumer) RootFlag() string {
	return "--root=" + cmp.Or(c.Label, "/"+path.Join("/", c.LockDir()))
}

// moduleName returns a value for --root that selects a directory as a whole: the label of its module rule, or else //DIRECTORY.
func (c *Consumer) moduleName() string {
	if len(c.Unmanaged.Modules) > 0 {
		return c.Unmanaged.Modules[0]
	}
	return cmp.Or(c.Label, "/"+path.Join("/", c.Dir))
}

// section returns the name of a root's section in the record of its directory, or "" if the consumer is not a root.
func (c *Consumer) section() string {
	if !c.IsRoot {
		return ""
	}
	return tfversions.TargetName(c.Dir, c.Label)
}

// IsRecorded reports whether the consumer's directory gets a record, provided that the mirror is not hand-written. Every consumer with a
// configuration does, except a covered library that is not part of a unit.
func (c *Consumer) IsRecorded() bool {
	return c.hasConfig() && (c.Directory().Gathered || c.Unit != nil || !c.isCovered())
}

// FollowsCallers reports whether the consumer of a Plan is a library that other consumers call.
func (c *Consumer) FollowsCallers() bool { return c.hasCallers }

// CannotBePlanned reports whether the consumer of a Plan is a library that only a caller can run, even if that caller is in another
// repository: it has no backend, no provider block, and a variable without a value. In contrast, a root module without a backend, as in a
// first trial, has a provider block or needs no input.
func (c *Consumer) CannotBePlanned() bool {
	return c.IsValid() && c.isLibrary() && !c.isDeployed() && c.Config.HasUnsetVariable()
}

// callsInDirectory returns the remote module calls of all consumers that share this consumer's record: its directory, that directory's
// roots, and its peer.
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

// beforeRun returns a copy of the consumer whose configuration is read with the versions of remote modules that were locked before the run.
func (c *Consumer) beforeRun() *Consumer {
	before := *c
	before.Config = c.former
	before.joined = c.formerJoined
	return &before
}

// isGathered reports whether the lock target covers the consumer, and its configuration was read without errors.
func (c *Consumer) isGathered() bool { return c.Gathered && c.IsValid() }

// wants returns the places in the consumer's configuration that require the provider of a use, each with its constraint. It returns nil for
// the use of a module.
func (c *Consumer) wants(use Use, tool provider.Tool) []config.Want {
	return c.Config.Wants[addressOf(sourceQuestion{use.Source, tool})] // a module's source is no provider address, so it finds nothing
}

// required returns a Use, with no version chosen yet, for each provider of the consumer and then for each resolved call of a registry
// module. It returns nil if the configuration has errors.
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

// resolvedCalls returns the consumer's calls of remote modules whose contents are known from the facts.
func (c *Consumer) resolvedCalls() []config.RemoteCall {
	return filter(c.Config.Calls, func(call config.RemoteCall) bool { return call.Found != nil })
}

// Directory returns the consumer that owns the configuration and the .terraform.lock.hcl: a root's Module, or else c itself.
func (c *Consumer) Directory() *Consumer { return cmp.Or(c.Module, c) }

// isFixedByComment reports whether the consumer's version of a source cannot be rewritten, because its rule's list, or the list's element
// for that source, has a `# keep` comment.
func (c *Consumer) isFixedByComment(r Requirement, tool provider.Tool) bool {
	kept, _ := c.WithKeepComment.Versions(r, tool)
	return c.HasKeepComment || len(kept) > 0
}

// fixedByComment returns the first of a directory and its roots whose rule keeps its commit of a branch with a `# keep` comment, or nil.
// Bazel fetches only the packages that a rule lists, so the directory could not run another commit.
func (c *Consumer) fixedByComment(branch string) *Consumer {
	isOfBranch := func(name string) bool { return module.WithoutCommit(name) == branch }
	return xslices.Find(c.withRoots(), func(holder *Consumer) bool {
		return holder.HasKeepComment || slices.ContainsFunc(holder.WithKeepComment.Modules, isOfBranch)
	})
}

// follows reports whether c is a root that lists no versions, and so uses the versions of its directory.
func (c *Consumer) follows() bool { return c.Module != nil && !c.Listed }

// servesUnlisted reports whether c is a directory whose versions may be used by a rule that lists none, and so gets the whole mirror. That
// rule is the directory's own, one of its Roots, or a root in a macro or comprehension.
func (c *Consumer) servesUnlisted() bool {
	switch {
	case c.IsRoot:
		return false
	case !c.Listed, c.HasHiddenRoots:
		return true
	}
	return slices.ContainsFunc(c.Roots, (*Consumer).follows)
}

// hasState reports whether a consumer stands for a Terraform state: it is a root, or a directory with roots in a macro or comprehension.
func (c *Consumer) hasState() bool { return c.IsRoot || c.HasHiddenRoots }

// isCovered reports whether a directory has no roots, and the lock target does not gather it. Such a library adds no entries to the mirror,
// so it has to use the providers that are mirrored for its callers.
func (c *Consumer) isCovered() bool { return !c.hasState() && !c.Gathered && len(c.Roots) == 0 }

// IsReported reports whether messages name the consumer. A directory with roots is not named, because its roots are, unless it also has
// roots in a macro or comprehension.
func (c *Consumer) IsReported() bool { return len(c.Roots) == 0 || c.HasHiddenRoots }

// withRoots returns a directory and its roots.
func (c *Consumer) withRoots() []*Consumer { return append([]*Consumer{c}, c.Roots...) }

// cloneConsumers returns shallow copies of the consumers, whose Module and Roots point to the other copies. Each directory must come before
// its roots.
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

// CalledDir returns the directory that a consumer's local module call names, relative to the workspace. The paths of a consumer without a
// rule are relative to mirrorDir.
func (c *Consumer) CalledDir(call config.Call, mirrorDir string) string {
	if !c.HasRule() { // sync makes only the paths of its own rules relative to the workspace
		return path.Join(mirrorDir, call.Dir)
	}
	return call.Dir
}

// isLibrary reports whether a consumer is a module that no root deploys, or a stack's template that is not deployed itself. A directory
// that the lock target lists by name, and that sync does not manage, is treated as a root module.
func (c *Consumer) isLibrary() bool {
	return c.IsRootless || c.followsUnits || c.HasRule() && !c.hasState() && len(c.Roots) == 0
}

// canLead reports whether the libraries that a consumer calls may take their versions from it. They do not take them from a directory with
// roots, but from those roots, and not from a covered library, but from its callers.
func (c *Consumer) canLead() bool { return c.hasConfig() && c.IsReported() && !c.isCovered() }

// IsContradicted reports whether a consumer was valid before the run, and is invalid with the module versions that the run has chosen. For
// example, the new release of a module requires a provider version that the directory excludes.
func (c *Consumer) IsContradicted() bool { return c.beforeRun().IsValid() && !c.IsValid() }

// hasProviders reports whether the consumer or its peer requires any published provider.
func (c *Consumer) hasProviders() bool {
	return len(c.Config.Constraints) > 0 || c.peer != nil && len(c.peer.Config.Constraints) > 0
}

// requires reports whether the consumer's configuration requires a provider, whether that is published or built in the workspace.
func (c *Consumer) requires(source string, tool provider.Tool) bool {
	a, _ := provider.ParseAddress(source, tool)
	_, isPublished := c.Config.Constraints[a]
	_, isBuilt := c.Config.Built[a]
	return isPublished || isBuilt
}

// hasTree reports whether --tree shows the consumer. It has to be valid and reported, and must not be the module in the directory of an
// evaluated unit.
func (c *Consumer) hasTree() bool {
	isInUnit := !c.IsUnit() && c.isEvaluated() // the unit's tree includes the module in its directory
	return c.IsValid() && c.IsReported() && !isInUnit
}

// isDeployed reports whether a consumer has a backend or a provider block, or is assumed to. Units are assumed to, because Terragrunt may
// generate both, and so are roots, because their rule may supply the backend. The consumer must have a configuration.
func (c *Consumer) isDeployed() bool {
	if c.Unit != nil && !c.followsUnits || c.hasState() || len(c.Unmanaged.Roots) > 0 {
		return true
	}
	return c.Config.HasBackend || c.Config.HasProviderBlock
}

// DependencyLock describes a directory's .terraform.lock.hcl. The zero value means that the file, if there is one, is the user's and is
// tracked. A file that a run has generated supplies no versions, and is treated as missing.
type DependencyLock struct {
	IsWritten   bool // the lock target writes the file, because it has lock_files
	IsUntracked bool // Git does not track the file, so other checkouts do not have it
	IsIgnored   bool // Git ignores the file, so other checkouts never will
	IsEmpty     bool // the file is the user's, and has no providers yet
	IsLinked    bool // another directory has the same file, through a symbolic link
	IsForeign   bool // the file belongs to a template in a Git submodule, which the lock target's patterns do not enter
	HasLostMark bool // the file was generated, and plain init has rewritten it without the mark. Its versions are ignored

	InSource map[string]string // versions by provider, from the tracked .terraform.lock.hcl of a unit's local source

	yields  bool // the file is untracked, and the directory's pins take precedence. Set only in the consumers of a Plan
	isCache bool // the file yields, and with_mirror keeps it up to date. Set only in the consumers of a Plan
}

// ContradictedPins returns "SOURCE:VERSION" for each provider that the rule of a directory, or of one of its roots, lists with another
// version than the directory's .terraform.lock.hcl has. VERSION is the listed one. lists is keyed by label.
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

// hasLock reports whether a directory has a .terraform.lock.hcl, tracked or not, that no run has generated.
func (c *Consumer) hasLock() bool { return len(c.Config.Locked) > 0 || c.DependencyLock.IsEmpty }

// isBound reports whether a directory has a .terraform.lock.hcl whose versions take precedence over the directory's pins.
func (c *Consumer) isBound() bool { return c.hasLock() && !c.DependencyLock.yields }

// sharesLock reports whether one .terraform.lock.hcl decides the provider versions of all roots of a directory. It does if the lock target
// writes the file, or if the file takes precedence over the pins.
func (c *Consumer) sharesLock() bool { return c.DependencyLock.IsWritten || c.isBound() }

// mayRequireMore reports whether a part of the configuration could not be read. Any provider in its .terraform.lock.hcl may then be
// required.
func (c *Consumer) mayRequireMore() bool {
	return len(c.Config.Unknown)+len(c.Config.Warnings) > 0 || c.Config.HasUnresolved()
}

// knowsAllOfLock reports whether it is possible to tell which providers in a directory's .terraform.lock.hcl are unneeded. The file must be
// neither untracked nor linked, the whole configuration must be read, and the directory and all its roots must have lists that sync
// maintains. It is false for roots and units.
func (c *Consumer) knowsAllOfLock() bool {
	switch {
	case c.IsRoot, !c.IsValid(), c.Unit != nil:
		return false
	case c.DependencyLock.IsUntracked, c.DependencyLock.IsLinked:
		return false
	case c.mayRequireMore():
		return false
	}
	keepsOwnList := func(c *Consumer) bool { return !c.Listed || c.HasKeepComment } // then no list tells which providers its state has
	return !slices.ContainsFunc(c.withRoots(), keepsOwnList)
}
