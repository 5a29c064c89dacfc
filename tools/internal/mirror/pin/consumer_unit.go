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

// Terragrunt initializes a unit with its source, the unit's own *.tf files, and the files that it generates. The source is one consumer,
// and the own files are another. If a unit has both, they are peers. They share the unit's .terraform.lock.hcl, whose other entries may
// serve the generated files.

const lockFileName = ".terraform.lock.hcl"

// Unit is what is known of a Terragrunt unit, besides the requirements of its source.
type Unit struct {
	Declarations []terragrunt.Declaration // provider declarations that Terragrunt may generate; paths are relative to the workspace
	HasInputs    bool                     // it passes inputs, which decide which modules it calls
	HasRule      bool                     // its directory has a module rule
	IsComplete   bool                     // nothing but its source and its own files can require a provider
	HasOwnFiles  bool                     // it has *.tf files. They have no consumer if the lock target does not list the directory
	IsEvaluated  bool                     // its Config includes its own and its generated files, besides its source
	IsKnown      bool                     // it is read in full, so no unread file can replace or remove a constraint
	IsUnserved   bool                     // Terragrunt selects its source's version. The recorded version only tells the providers

	// The remaining fields are set only for a unit that a stack file generates. Paths are relative to the workspace.
	Stack, Template string            // the stack file, and the unit file of the template
	HasTemplateLock bool              // the template has a tracked .terraform.lock.hcl, which the unit uses
	VersionDirs     []string          // searched for version files before the directory of Stack; the template's comes first
	TemplateRuns    bool              // the template may be deployed itself
	Leftover        map[string]string // versions by source, in the untracked .terraform.lock.hcl of a unit that was never locked

	RemoteVersions map[string][]toolfile.Choice // the version files of the VersionDirs that are generated from remote templates
	Origin         *fact.StackOrigin            // the Origin of every module call of Stack; nil if it has no locked remote template
}

// IsUnit reports whether a consumer stands for the source of a Terragrunt unit. If that source is unknown, the consumer requires nothing.
func (c *Consumer) IsUnit() bool { return filekind.IsUnitFile(c.Dir) }

// LockDir returns the directory whose record and .terraform.lock.hcl belong to a consumer: its Dir, or the directory of a unit's file.
func (c *Consumer) LockDir() string { return LockDirOf(c.Dir) }

// isPlainUnit reports whether a consumer is a unit that only a directive covers, and no pattern of the lock target. Its record then repeats
// its .terraform.lock.hcl, tracked or not, which is how units behaved before there were patterns.
func (c *Consumer) isPlainUnit() bool { return c.IsUnit() && !c.IsMatched }

// JointWants returns the places in the configurations of a consumer and its peer that require the provider of a use, without duplicates.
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

// agreesWithPeer reports whether a consumer has a peer, and both must get the same version of each provider. They must if a pattern matches
// either, or a .terraform.lock.hcl decides for either. Otherwise each has its own versions, as before there were patterns.
func (c *Consumer) agreesWithPeer() bool {
	needsOne := func(c *Consumer) bool { return c.IsMatched || c.sharesLock() }
	return c.peer != nil && (needsOne(c) || needsOne(c.peer))
}

// jointRequirement returns a provider's requirement, narrowed by the constraints of all that must get the same version as the consumer: its
// peer, and in an upgrade the units that share its .terraform.lock.hcl. A constraint that contradicts the consumer's is left out, and
// fitsPeer is false if that is the peer's. The requirement of a module, or of a consumer outside units, is returned as it is.
func (c *Consumer) jointRequirement(r Requirement, tool provider.Tool) (joint Requirement, fitsPeer bool) {
	if c.Unit == nil || r.Kind != Provider {
		return r, true
	}
	a, _ := provider.ParseAddress(r.Source, tool)
	if joint, fitsPeer = c.withPeer(r, tool); !fitsPeer && c.IsUnit() { // the peer's file is replaced, but its modules still run
		joint, _ = joint.narrowed(a, c.Joined().Constraints)
	}
	joint, _ = joint.narrowed(a, c.limits)
	return joint, fitsPeer
}

// withPeer returns a provider's requirement, narrowed by the constraint of the consumer's peer if the two must agree. It returns r and
// false if the constraints contradict each other, if they differ while the unit's module is read without its inputs, or if only a file that
// Terragrunt overwrites excludes the version in .terraform.lock.hcl.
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

// narrowed returns r combined with the constraint that a map has for the provider a, if any. It returns r and false if no version could
// satisfy both.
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

// lacksInputs reports whether c is the module in a unit's directory, and is read with the defaults of its variables instead of the unit's
// inputs. A directory with a module rule is read that way, for its Bazel tests. Where the two differ, the unit then decides.
func (c *Consumer) lacksInputs() bool {
	return c.Unit != nil && c.Unit.HasInputs && !c.IsUnit() && (c.Unit.HasRule || c.HasRule())
}

// withinUnit returns the use of a provider in a unit, with two fields set. isOverridden says that another file of the unit replaces the
// use's constraint. FixedBy is a generate block that declares the provider with an unknown constraint, so that the version in
// .terraform.lock.hcl has to stay. Any other use is returned as it is.
//
// A module has only one required_providers block, so a block that the unit has or generates replaces the block of its source. Nothing
// replaces the constraints of the modules that the source calls.
func (c *Consumer) withinUnit(use Use, tool provider.Tool) Use {
	if c.Unit == nil || use.Kind != Provider {
		return use
	}
	yields := c.IsUnit()
	if c.isEvaluated() { // the unit has read all files, so in a conflict a generated file has replaced the peer's constraint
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

// excludesLocked reports whether a use's constraint excludes the version in the unit's .terraform.lock.hcl, so that init fails. It is false
// if the unit replaces that constraint.
func (c *Consumer) excludesLocked(use Use) bool {
	locked := c.Config.Locked[use.Source]
	return locked != "" && !use.isOverridden && !use.Allows(locked)
}

// keepsEntriesForState reports whether locking leaves the providers that nothing requires in a unit's .terraform.lock.hcl, since the state
// may need them. It does if a pattern matches the unit, the file is tracked, and lock_files does not write it. UnitEntries keeps such a
// provider in the mirror until init removes it from the file.
func (c *Consumer) keepsEntriesForState() bool {
	isWritten := c.DependencyLock.IsWritten || c.peer != nil && c.peer.DependencyLock.IsWritten
	return c.IsMatched && !c.DependencyLock.IsUntracked && !isWritten
}

// LockDirOf returns the directory of a unit's file. It returns any other path as it is.
func LockDirOf(dir string) string {
	if filekind.IsUnitFile(dir) {
		return path.Dir(dir)
	}
	return dir
}

// joinPeers makes each unit and the module in its directory each other's peer, and gives the module the unit's Unit. It also sets the
// sharers of all units.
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

// lockedInSource returns a provider's version in the .terraform.lock.hcl of a unit's source, or nil. Terragrunt runs that version while the
// unit has no such file of its own. The module in the unit's directory gets the same result. If a generated unit has a leftover file, that
// file is read instead.
func (in Input) lockedInSource(c *Consumer, use Use) []string {
	if !c.IsUnit() && c.peer != nil {
		c = c.peer
	}
	if c.Unit != nil && len(c.Unit.Leftover) > 0 && !in.ignoresUntracked {
		return only(c.Unit.Leftover[use.Source])
	}
	return only(cmp.Or(c.DependencyLock.InSource[use.Source], c.Config.LockedInSource[use.Source]))
}

// SourceDir returns the directory of a unit's local source, or "".
func (c *Consumer) SourceDir(mirrorDir string) string {
	if !c.IsUnit() || len(c.Config.Local) == 0 {
		return ""
	}
	return c.CalledDir(c.Config.Local[0], mirrorDir)
}

// RunsLockOfSource reports whether with_mirror gives a unit a provider's version from the .terraform.lock.hcl of its local source, whatever
// its record says. It does if that file has the provider, and the unit is not bound by a file of its own.
func (c *Consumer) RunsLockOfSource(source string) bool {
	return c.DependencyLock.InSource[source] != "" && !c.isBound()
}

// A stack file generates units as copies of a template. Each has its own versions, unless the template has a tracked lock file, which
// Terragrunt copies to all of them.

// LockFile returns the path of a consumer's .terraform.lock.hcl, relative to the workspace. For a generated unit whose template has a
// tracked file, that is the template's file.
func (c *Consumer) LockFile() string {
	if c.IsUnit() && c.Unit != nil && c.Unit.HasTemplateLock {
		return path.Join(path.Dir(c.Unit.Template), lockFileName)
	}
	return path.Join(c.LockDir(), lockFileName)
}

// foreignVersion returns a provider's version in the consumer's .terraform.lock.hcl if that file belongs to a Git submodule, so that no
// upgrade edits it. Otherwise it returns "".
func (c *Consumer) foreignVersion(source string) string {
	if !c.DependencyLock.IsForeign {
		return ""
	}
	return c.Config.Locked[source]
}

// joinTemplates sets followsUnits on each template that is not deployed itself, which makes it a library with its units as the callers. In
// its own directory, a template lacks the units' values and generated constraints, so it would choose versions that nothing runs.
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

// followingTemplate returns the unit file and the directory of a generated unit's template, which are the Dir of the template's two
// consumers. It returns nil if c is not generated, or if the template may be deployed itself and so does not follow its units.
func (c *Consumer) followingTemplate() []string {
	if !c.IsUnit() || c.Unit.Template == "" || c.Unit.TemplateRuns {
		return nil
	}
	return []string{c.Unit.Template, path.Dir(c.Unit.Template)}
}

// lockedForUnits returns, for a template that follows its units, the use of a provider that those units have chosen for the template's
// .terraform.lock.hcl. It returns the zero Use if they have chosen none, and for any other consumer.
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

// joinSharers sets the sharers of each unit to all units that have the same .terraform.lock.hcl.
func joinSharers(units []*Consumer) {
	byFile := map[string][]*Consumer{}
	for _, c := range units {
		byFile[c.LockFile()] = append(byFile[c.LockFile()], c)
	}
	for _, c := range units {
		c.sharers = byFile[c.LockFile()]
	}
}
