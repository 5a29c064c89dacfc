package backend

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// Obstacle returns why the backend keeps a root from running in place. It is empty if it does not.
func Obstacle(t *target.Root) (string, error) {
	isBesideModule := t.Source == t.Package
	hasVariables := len(t.VarPaths) > 0
	if t.Replacement == nil && isBesideModule && !hasVariables {
		return "", nil // whatever the backend is
	}
	block, err := config.ReadBackend(t.Source, config.Options{Tool: t.Tool, Base: t.Checkout})
	if err != nil {
		return "", err
	}
	s := Setup{Block: block, Replacement: t.Replacement, Declared: readDeclaration(t)}
	kind := s.Configured().Type
	if s.Replacement != nil {
		if !s.completesBlock() {
			return fmt.Sprintf("its backend attribute needs an override file; an empty `backend %q {}` block avoids that", s.Replacement.Type), nil
		}
	} else if kind == tfcli.Local && !isBesideModule {
		return "its local state is beside its BUILD file, and not in the module's directory", nil
	}
	if kind == tfcli.Remote && hasVariables {
		return "the remote backend takes variables only from auto-loaded files", nil
	}
	return "", nil
}

// completesBlock reports whether -backend-config can turn the block into the Replacement. It cannot remove a setting.
func (s Setup) completesBlock() bool {
	return s.Block != nil && s.Block.Type == s.Replacement.Type && len(s.dropped()) == 0
}

// dropped returns the names of the block's settings that the backend attribute lacks.
func (s Setup) dropped() []string {
	if s.Block == nil || s.Replacement == nil {
		return nil
	}
	written := s.Replacement.Config
	if s.Declared != nil {
		written = written.With(s.Declared.Settings)
	}
	isKept := func(name string) bool { return written[name] != nil }
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Block.Settings)), isKept)
}

// WarnOfDropped names the block's settings that the backend attribute takes away, such as use_lockfile.
func (s Setup) WarnOfDropped(t *target.Root) {
	if names := s.dropped(); len(names) > 0 {
		t.Say("Warning: the backend attribute of %s drops these settings of the backend block: %s. "+
			"To keep them, use backend_config instead.", t.Label, strings.Join(names, ", "))
	}
}

// HasOverride reports whether a generated file replaces the configuration's backend. That file is never in the checkout.
func (s Setup) HasOverride() bool {
	return s.Staged && (s.Replacement != nil || s.Configured().Type == tfcli.Local)
}

// Override returns that file by its name, or none.
func (s Setup) Override(t *target.Root) (map[string]string, error) {
	if !s.HasOverride() {
		return nil, nil
	}
	if s.Replacement == nil && s.Block != nil {
		for name, value := range s.Block.Settings {
			if !value.IsKnown() {
				return nil, fmt.Errorf("%s: %q of the local backend is not known statically.\nSet it in %s: backend = {\"local\": {%[2]q: \"…\"}}",
					filepath.Base(s.Block.File), name, t.Label)
			}
		}
	}
	name, text, err := tfcli.FormatOverride(s.Effective(), t.Tool)
	return map[string]string{filekind.GeneratedPrefix + name: text}, err
}
