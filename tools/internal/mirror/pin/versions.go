package pin

import "rules_tf_mirror/tools/internal/format/config"

// Versions are the result of choosing: what each target of a Plan uses.
type Versions map[*Target]Uses

// Uses are those of one target: its providers, and then its calls of registry modules.
type Uses []Use

// Use is the version of a provider in a target, or that of one call of a remote module.
type Use struct {
	Requirement
	Call    config.RemoteCall // of a module
	Version string            // empty if none could be chosen, or the module is not in a registry
	Old     string            // empty if the target had none
	Cause   Cause             // of a difference between the two

	hasFailed       bool // a failure leaves the provider without a version
	IsNotFound      bool // the registry has no such source
	IsHeldByCallers bool // of a library: none of its callers has a newer version

	// HeldBy is the generate block that declares the provider of a unit. Its constraint is unknown, so the lock file's version stays.
	HeldBy       *config.Declaration
	isOverridden bool // the unit replaces the constraint, so its lock file does not get Version

	origin Origin      // of Version
	isOpen bool        // the choice depends on a list of versions that has not been requested
	joint  Requirement // for that list: with the constraints of all targets that share the lock file

	isLikeCallers        bool // of a library: its callers use Version too
	hasCallersPrerelease bool // only a caller names Version. Requirement names it too, and a pin in mirror_json records why
}

// Find returns the use of a provider, or of a module at a call site. It is zero if there is none.
func (uses Uses) Find(source, site string) Use {
	for _, use := range uses.of(source) {
		if use.Call.Site == site {
			return use
		}
	}
	return Use{}
}

// of returns the use of a provider, or those of all calls of a module.
func (uses Uses) of(source string) Uses {
	return filter(uses, func(use Use) bool { return use.Source == source })
}

// providers returns the uses of providers that have a version.
func (uses Uses) providers() Uses {
	return filter(uses, func(use Use) bool { return use.Kind == Provider && use.Version != "" })
}

// inLockFile returns those of the providers that decide on an entry of the directory's lock file.
func (uses Uses) inLockFile() Uses { return uses.providers().effective() }

// effective leaves out those whose constraints a unit replaces.
func (uses Uses) effective() Uses {
	return except(uses, func(use Use) bool { return use.isOverridden })
}

// LockVersions returns the provider versions for a directory's lock file, by source.
func (uses Uses) LockVersions() map[string]string {
	versions := map[string]string{}
	for _, use := range uses.inLockFile() {
		versions[use.Source] = use.Version
	}
	return versions
}

// moved returns the sources of which a target changes its version, or was asked to.
func (v Versions) moved() map[string]bool {
	sources := map[string]bool{}
	for _, uses := range v {
		for _, use := range uses {
			losesVersion := use.Old != "" && use.Old != use.Version
			if losesVersion || use.Cause == ByUpgrade {
				sources[use.Source] = true
			}
		}
	}
	return sources
}

// open returns the requirements for which a registry has to list its versions.
func (v Versions) open() (open []Requirement) {
	for _, uses := range v {
		for _, use := range uses {
			if use.isOpen {
				open = append(open, use.joint)
			}
		}
	}
	return open
}

// Joint returns what the version of a use has to satisfy. That is more than its requirement where a unit has both a source and a module of
// its own.
func (use Use) Joint() Requirement { return use.joint }
