package pin

import (
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
)

// rootFlags returns the --root flags that limit an upgrade to the consumers that get one version or commit of a module. name is that
// package's name in the facts. Unless subdir is empty, a consumer must also call that subdirectory. It implements module.Options.RootFlags,
// for the advice in errors.
func (c chooser) rootFlags(name, subdir string) []string {
	source := fact.ParseKey(fact.ModulePackageKey(name)).Source
	isAffected := func(call config.RemoteCall, locked string) bool {
		return locked == name && (subdir == "" || sourceOf(sourceQuestion{call.Source, c.Now.Tool}).Subdir == subdir)
	}
	return c.FlagsForCalls(module.WithoutCommit(source), func(consumer *Consumer, call config.RemoteCall) bool {
		if use := c.chooseCall(consumer, call); use.Source != "" {
			return isAffected(call, use.Source+"/"+use.Version)
		}
		return isAffected(call, packageOfCall(c.lockedSource(consumer, call), c.Now.Tool))
	})
}
