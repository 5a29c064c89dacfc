package source

import (
	"errors"
	"fmt"
	"slices"

	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

// withMirrorAdvice adds to the failure of a registry that plain terraform would have used this user's mirror.
func (s *Set) withMirrorAdvice(a provider.Address, asked candidate, err error) error {
	if asked.Kind != cliconfig.Direct {
		return err
	}
	return s.adviseMirror(a, err)
}

func (s *Set) adviseMirror(a provider.Address, err error) error {
	known, ok := errors.AsType[*fact.Error](err)
	blockedNetwork := []fact.Kind{fact.Unreachable, fact.Unauthorized, fact.NoRegistry} // a firewall may respond itself
	if !ok || !slices.Contains(blockedNetwork, known.Kind) || s.followsConfig() {
		return err
	}
	installation := s.config().Installation
	if installation == nil {
		return err
	}
	i := slices.IndexFunc(installation.Methods, func(m cliconfig.Method) bool { return m.Kind != cliconfig.Direct && m.Admits(a) })
	if i < 0 {
		return err
	}
	var advice string
	switch {
	case installation.Methods[i].Kind == cliconfig.FilesystemMirror: // a path of this machine cannot be recorded
		advice = "move its directory into the workspace, and declare it in MODULE.bazel with tf.source(filesystem_mirror = ...)"
	case len(s.options.Request.Sources) > 0:
		advice = `declare it in MODULE.bazel with a tf.source tag before the others, or replace those tags with installation = "config" ` +
			"in tf.download"
	default:
		advice = `set installation = "config" in tf.download of MODULE.bazel`
	}
	return fmt.Errorf("%w\nThe provider_installation block at %s has a mirror for this provider. To use it, %s",
		err, installation.Position, advice)
}
