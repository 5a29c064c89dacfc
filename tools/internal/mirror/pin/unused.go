package pin

import "slices"

// live requires aws ~> 5.0, and modules/old, which nothing calls, allows any version. At the first lock, the workspace has no version to
// offer yet. The registry's newest would add a second aws to every cache, so modules/old shares the one that live has just been given.

// isUnused reports whether a target is a module without a caller, a backend or a provider block.
func (c chooser) isUnused(t *Target) bool {
	if c.HandWritten { // the entries decide what is mirrored
		return false
	}
	return c.canFollowCallers(t) && !c.libraries.isCalled(t) && !t.isDeployed()
}

// isDeployed reports whether a target with a configuration has a backend or a provider block. Terragrunt may generate both for a unit, and
// the rule of a root may supply the backend.
func (t *Target) isDeployed() bool {
	if t.Unit != nil || t.hasState() || len(t.Unmanaged.Roots) > 0 {
		return true
	}
	return t.Config.HasBackend || t.Config.HasProviderBlock
}

// callersOfBackends returns the callers of each module under a pattern that has a backend block. Terraform ignores the block in a called
// module, and Terragrunt fills it in, so the module starts with its callers' versions. It may also be deployed by itself, so it does not
// follow them afterwards, as a library does.
func callersOfBackends(in Input) map[*Target][]*Target {
	byDir := map[string]*Target{}
	for _, t := range filter(in.Targets, (*Target).hasConfig) {
		if t.IsMatched && t.Label == "" && t.Unit == nil && t.Config.HasBackend {
			byDir[t.Dir] = t
		}
	}
	callers := map[*Target][]*Target{}
	for _, t := range filter(in.Targets, (*Target).hasConfig) {
		for _, call := range slices.Concat(t.Config.Local, t.Config.InSource) {
			if called := byDir[t.CalledDir(call, in.Now.MirrorDir)]; called != nil && called != t && !call.InTest() {
				callers[called] = append(callers[called], t)
			}
		}
	}
	return callers
}

// in returns the versions that some targets use of a provider.
func (v Versions) in(targets []*Target, source string) (versions []string) {
	for _, t := range targets {
		for _, use := range v[t].of(source).inLockFile() {
			versions = append(versions, use.Version)
		}
	}
	return versions
}
