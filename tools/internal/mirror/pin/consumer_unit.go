package pin

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/format/toolfile"
)

// Terragrunt initializes a unit with its source, the unit's own *.tf files, and the files that it generates. The first two are consumers,
// and peers if there are both. They share the unit's lock file, whose other entries may serve the rest.

const lockFileName = ".terraform.lock.hcl"

// Unit is what is known of a Terragrunt unit, besides the requirements of its source.
type Unit struct {
	Declarations []terragrunt.Declaration // that Terragrunt may generate for it, with paths relative to the workspace
	HasInputs    bool                     // they decide which modules it calls
	HasRule      bool                     // its directory has a module rule
	IsComplete   bool                     // nothing but its source and its own files can require a provider
	HasOwnFiles  bool                     // they may be no consumer, as when the lock target does not list the directory
	IsEvaluated  bool                     // the configuration of its source has its own and its generated files
	IsKnown      bool                     // in full, so that nothing unread can replace or remove a constraint
	IsUnserved   bool                     // Terragrunt selects the version of its source. The recorded one only tells its providers

	// Only for a unit that a stack file generates. The files are relative to the workspace.
	Stack, Template string
	HasTemplateLock bool
	VersionDirs     []string          // whose version files come before those beside Stack, beginning with that of Template
	TemplateRuns    bool              // the template may be deployed itself
	Leftover        map[string]string // versions by source, in the untracked lock file of a unit that was never locked

	RemoteVersions map[string][]toolfile.Choice // for those of VersionDirs that are generated from remote templates
	Origin         *fact.StackOrigin            // of all that Stack calls; nil if it has no locked remote template
}

// IsUnit reports whether a consumer is the source of a Terragrunt unit. It requires nothing if that source is unknown.
func (c *Consumer) IsUnit() bool { return filekind.IsUnitFile(c.Dir) }

// LockDir returns the directory of a consumer's lock file.
func (c *Consumer) LockDir() string { return LockDirOf(c.Dir) }

// isPlainUnit reports whether only a directive covers a unit. Its record then repeats its lock file, tracked or not, as it did before
// there were patterns.
func (c *Consumer) isPlainUnit() bool { return c.IsUnit() && !c.IsMatched }

// JointWants returns what a consumer and its peer say about a provider.
func (c *Consumer) JointWants(use Use, tool provider.Tool) []config.Want {
	wants := c.wants(use, tool)
	if c.peer == nil {
		return wants
	}
	isRepeated := func(w config.Want) bool { // both have read the unit's own files
		return slices.ContainsFunc(wants, func(own config.Want) bool { return own.File == w.File && own.Line == w.Line && own.Text == w.Text })
	}
	return slices.Concat(wants, except(c.peer.wants(use, tool), isRepeated))
}

// agreesWithPeer reports whether a consumer and its peer need one version. Without a pattern or a lock file each has its own, as before
// there were patterns.
func (c *Consumer) agreesWithPeer() bool {
	needsOne := func(c *Consumer) bool { return c.IsMatched || c.sharesLock() }
	return c.peer != nil && (needsOne(c) || needsOne(c.peer))
}

// jointRequirement adds the constraints of all that need the same version as a consumer, unless they contradict the consumer's.
func (c *Consumer) jointRequirement(r Requirement, tool provider.Tool) (joint Requirement, fitsPeer bool) {
	if c.Unit == nil || r.Kind != Provider {
		return r, true
	}
	a, _ := provider.ParseAddress(r.Source, tool)
	if joint, fitsPeer = c.withPeer(r, tool); !fitsPeer && c.IsUnit() { // it has replaced a file of its peer, but not the peer's modules
		joint, _ = joint.narrowed(a, c.Joined().Constraints)
	}
	joint, _ = joint.narrowed(a, c.limits)
	return joint, fitsPeer
}

// withPeer adds the constraint of a consumer's peer, unless it contradicts the consumer's.
func (c *Consumer) withPeer(r Requirement, tool provider.Tool) (joint Requirement, isSatisfiable bool) {
	if !c.agreesWithPeer() || r.Kind != Provider {
		return r, true
	}
	a, _ := provider.ParseAddress(r.Source, tool)
	if (c.lacksInputs() || c.peer.lacksInputs()) && c.peer.Config.Constraints[a].Canonical() != r.Constraint {
		return r, false
	}
	joint, isSatisfiable = r.narrowed(a, c.peer.Config.Constraints)
	running, isRequired := c.Joined().Constraints[a]
	if locked := c.Config.Locked[r.Source]; c.joined != nil && c.isBound() && isRequired {
		if OfProvider(a, running).Allows(locked) && !joint.Allows(locked) { // only an overwritten file excludes the committed version
			return r, false
		}
	}
	return joint, isSatisfiable
}

// narrowed adds the constraint on a provider to its requirement, unless no version could meet both.
func (r Requirement) narrowed(a provider.Address, constraints map[provider.Address]provider.Constraint) (_ Requirement, fits bool) {
	theirs, isRequired := constraints[a]
	if !isRequired || theirs.Canonical() == "" {
		return r, true
	}
	both, err := provider.ParseConstraint(strings.TrimPrefix(r.Constraint+", "+theirs.Canonical(), ", "))
	if err != nil || !both.Satisfiable() {
		return r, false
	}
	return OfProvider(a, both), true
}

// lacksInputs reports whether the module in a unit's directory is read with its defaults, for its Bazel tests. The unit decides then.
func (c *Consumer) lacksInputs() bool {
	return c.Unit != nil && c.Unit.HasInputs && !c.IsUnit() && (c.Unit.HasRule || c.HasRule())
}

// withinUnit notes what the other files of a unit do to a use. A module has only one required_providers, so one that the unit has or
// generates replaces that of its source. Nothing replaces the constraints of the modules that the source calls.
func (c *Consumer) withinUnit(use Use, tool provider.Tool) Use {
	if c.Unit == nil || use.Kind != Provider {
		return use
	}
	yields := c.IsUnit()
	if c.isEvaluated() { // the unit has all files, so a generated one has replaced the constraint of its peer
		yields = !c.IsUnit()
	}
	if _, isSatisfiable := c.jointRequirement(use.Requirement, tool); !isSatisfiable && yields {
		use.isOverridden = true
		return use
	}
	locked := c.Config.Locked[use.Source]
	declares := func(d terragrunt.Declaration) bool { return slices.Contains(d.Words, path.Base(use.Source)) }
	i := slices.IndexFunc(c.Unit.Declarations, declares)
	stillExcludes := func(w config.Want) bool {
		return w.Module != "" && w.Text != "" && !Requirement{Kind: Provider, Constraint: w.Text}.Allows(locked)
	}
	if i >= 0 && locked != "" && c.isBound() && !slices.ContainsFunc(c.wants(use, tool), stillExcludes) {
		use.FixedBy = &c.Unit.Declarations[i]
		use.isOverridden = !use.Allows(locked)
	}
	return use
}

// excludesLocked reports whether the init of a unit fails on the version of a use in its lock file.
func (c *Consumer) excludesLocked(use Use) bool {
	locked := c.Config.Locked[use.Source]
	return locked != "" && !use.isOverridden && !use.Allows(locked)
}

// keepsEntriesForState reports whether a unit leaves it to init to remove an entry. UnitEntries has such an entry until then.
func (c *Consumer) keepsEntriesForState() bool {
	isWritten := c.Lock.IsWritten || c.peer != nil && c.peer.Lock.IsWritten
	return c.IsMatched && !c.Lock.IsUntracked && !isWritten
}

// LockDirOf is LockDir for the Dir of a consumer.
func LockDirOf(dir string) string {
	if filekind.IsUnitFile(dir) {
		return path.Dir(dir)
	}
	return dir
}

// joinPeers connects each unit with the module in its directory.
func joinPeers(consumers []*Consumer) {
	joinSharers(filter(consumers, (*Consumer).IsUnit))
	units := map[string]*Consumer{}
	for _, c := range filter(consumers, (*Consumer).IsUnit) {
		units[c.LockDir()] = c
	}
	for _, c := range filter(consumers, (*Consumer).hasConfig) {
		if unit := units[c.Dir]; unit != nil && !c.IsRoot {
			c.Unit = unit.Unit
			c.peer = unit
			unit.peer = c
		}
	}
}

// isEvaluated reports whether a consumer is an evaluated unit, or the module in its directory.
func (c *Consumer) isEvaluated() bool { return c.Unit != nil && c.Unit.IsEvaluated }

// lockedInSource returns the version in the lock file of a unit's source, which Terragrunt runs while the unit has no such file.
// The module in the unit's directory shares that version. A generated unit may have a leftover file, which comes first.
func (c *Consumer) lockedInSource(use Use) []string {
	if !c.IsUnit() && c.peer != nil {
		c = c.peer
	}
	if c.Unit != nil && len(c.Unit.Leftover) > 0 {
		return only(c.Unit.Leftover[use.Source])
	}
	return only(cmp.Or(c.Lock.InSource[use.Source], c.Config.LockedInSource[use.Source]))
}

// SourceDir returns the directory of a unit's local source, or "".
func (c *Consumer) SourceDir(mirrorDir string) string {
	if !c.IsUnit() || len(c.Config.Local) == 0 {
		return ""
	}
	return c.CalledDir(c.Config.Local[0], mirrorDir)
}

// RunsLockOfSource reports whether with_mirror gives a unit a provider's version from Lock.InSource, whatever its record says.
func (c *Consumer) RunsLockOfSource(source string) bool {
	return c.Lock.InSource[source] != "" && !c.isBound()
}

// A stack file generates units as copies of a template. Each has its own versions, unless the template has a tracked lock file, which
// Terragrunt copies to all of them.

// LockFile returns the path of a consumer's lock file in the workspace.
func (c *Consumer) LockFile() string {
	if c.IsUnit() && c.Unit != nil && c.Unit.HasTemplateLock {
		return path.Join(path.Dir(c.Unit.Template), lockFileName)
	}
	return path.Join(c.LockDir(), lockFileName)
}

// foreignVersion returns the version of a provider in a lock file that no upgrade edits, or "".
func (c *Consumer) foreignVersion(source string) string {
	if !c.Lock.IsForeign {
		return ""
	}
	return c.Config.Locked[source]
}

// joinTemplates makes each template that is not deployed itself a library, with its units as the callers. In its own directory it lacks
// their values and generated constraints, so it would choose versions that nothing runs.
func joinTemplates(consumers []*Consumer) {
	isTemplate := map[string]bool{}
	for _, c := range consumers {
		for _, dir := range c.followingTemplate() {
			isTemplate[dir] = true
		}
	}
	for _, c := range consumers {
		c.followsUnits = isTemplate[c.Dir] && !c.hasState() && len(c.Roots)+len(c.Unmanaged.Roots) == 0
	}
}

// followingTemplate returns the Dir of both consumers of a generated unit's template, unless the template may be deployed itself.
func (c *Consumer) followingTemplate() []string {
	if !c.IsUnit() || c.Unit.Template == "" || c.Unit.TemplateRuns {
		return nil
	}
	return []string{c.Unit.Template, path.Dir(c.Unit.Template)}
}

// lockedForUnits returns the use of a provider that the units of a template have chosen for its lock file. It is zero for other consumers.
func (c *Consumer) lockedForUnits(use Use, chosen Versions) Use {
	if c.followsUnits {
		for _, unit := range c.usersOfLock() {
			if uses := chosen[unit].of(use.Source).inLockFile(); len(uses) > 0 {
				return uses[0]
			}
		}
	}
	return Use{}
}

// joinSharers connects the units that have the same lock file.
func joinSharers(units []*Consumer) {
	byFile := map[string][]*Consumer{}
	for _, c := range units {
		byFile[c.LockFile()] = append(byFile[c.LockFile()], c)
	}
	for _, c := range units {
		c.sharers = byFile[c.LockFile()]
	}
}
