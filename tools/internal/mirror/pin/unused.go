package pin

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
