package withmirror

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/serve/checkout/staleness"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/bazel"
	"rules_tf_mirror/tools/internal/support/hub"
)

// ErrUnrecorded says that Bazel has just resolved a package, so its checksum and its signer have not been reviewed.
var ErrUnrecorded = errors.New("with_mirror --locked refuses what MODULE.bazel.lock lacks")

// unrecorded returns ErrUnrecorded for a package, with the command that records it.
func unrecorded(name, version string) error {
	return fmt.Errorf("%w: %s. To record it, run `%s`, and commit the result",
		ErrUnrecorded, strings.TrimSpace(name+" "+version), hub.LockCommand())
}

// OnlyRecorded returns the settings for --locked, in which each provider, module and program that MODULE.bazel.lock lacks is refused. Only
// the directories that need such a package then fail. OnlyRecorded itself fails if that file lacks Terraform's default version.
func OnlyRecorded(s wrapper.Settings) (wrapper.Settings, error) {
	if s.Workspace == "" || bazel.IsLinkTree(s.Workspace) { // a test or an action cannot read that file
		return s, nil
	}
	file, err := s.Shell.ReadLockfile(s.Workspace)
	if err != nil {
		return s, err
	}
	if s.Version != "" && !file.HasRelease(s.Tool, s.Version) {
		return s, unrecorded(string(s.Tool), s.Version)
	}
	s.Programs = slices.Clone(s.Programs)
	for i, p := range s.Programs {
		if p.Missing == "" && !file.HasProgram(p) {
			s.Programs[i] = stage.Program{Name: p.Name, Version: p.Version, Missing: unrecorded(p.Name, p.Version).Error()}
		}
	}
	s.Mirror = withRecordedPackages(s.Mirror, file)
	return s, nil
}

// withRecordedPackages returns the mirror with only the providers and modules that MODULE.bazel.lock has. The others become refusals that
// say how to record them.
func withRecordedPackages(all stage.Mirror, file staleness.Lockfile) stage.Mirror {
	m := all
	m.Packages, m.Modules, m.Refused, m.RefusedModules = nil, nil, slices.Clip(all.Refused), slices.Clip(all.RefusedModules)
	for _, p := range all.Packages {
		if file.HasProvider(p) {
			m.Packages = append(m.Packages, p)
			continue
		}
		reason := unrecorded(p.Source, p.Version).Error()
		m.Refused = append(m.Refused, stage.Refusal{Source: p.Source, Version: p.Version, IsDistrusted: true, Reason: reason})
	}
	for _, pkg := range all.Modules {
		if file.HasModule(pkg) {
			m.Modules = append(m.Modules, pkg)
			continue
		}
		reason := unrecorded(pkg.Source, pkg.Version).Error()
		for _, constraint := range append([]string{pkg.Version}, pkg.Constraints...) {
			m.RefusedModules = append(m.RefusedModules, stage.RefusedModule{Source: pkg.Source, Version: constraint, Reason: reason})
		}
	}
	return m
}
