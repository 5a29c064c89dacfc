package withmirror

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// Warnings say why an init in a directory, or below it, may fail or install something unexpected.
func (m Mirror) Warnings(dir string, environ process.Env) []string {
	return slices.Concat(m.ofSeveralVersions(), m.ofOtherPluginDirs(environ), m.ofLockFiles(dir))
}

func (m Mirror) ofSeveralVersions() []string {
	versions := map[string][]string{}
	byVersion := func(a, b unpacked) int { return a.version.Compare(b.version) }
	for _, p := range slices.SortedFunc(slices.Values(m.packages), byVersion) {
		name := p.source.Short(m.tool)
		versions[name] = append(versions[name], p.version.String())
	}
	var several []string
	for _, name := range slices.Sorted(maps.Keys(versions)) {
		if len(versions[name]) > 1 {
			several = append(several, fmt.Sprintf("%s (%s)", name, strings.Join(versions[name], ", ")))
		}
	}
	if len(several) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("the mirror has several versions of %s. In a directory without a %s, init takes the newest allowed one",
		strings.Join(several, ", "), stage.LockFile)}
}

func (m Mirror) ofOtherPluginDirs(environ process.Env) []string {
	old, _ := tfcli.ParseFlags("init", environ.Get(initArguments)) // init reports an invalid value
	isOther := func(f tfcli.Flag) bool { return f.Name == "plugin-dir" && !slices.Contains(m.pluginDirs(), f.Value) }
	if !slices.ContainsFunc(old.Flags, isOther) {
		return nil
	}
	return []string{initArguments + " has a -plugin-dir that is not part of the mirror, and init also installs from there. " +
		"Remove that flag. If --env=sh has set it before an upgrade, start a new shell"}
}

// ofLockFiles names the lock files that reject the mirror's packages. init's own errors for those blame the package.
func (m Mirror) ofLockFiles(dir string) (warnings []string) {
	var otherVersion, otherPlatform []string
	files, _ := config.OwnFiles(dir)
	for _, file := range files {
		if filepath.Base(file) != stage.LockFile {
			continue
		}
		lock, err := lockfile.ReadDependencyLock(file, m.tool)
		if err != nil { // init reports it
			continue
		}
		for _, entry := range slices.Concat(lock.Entries, lock.Generated) {
			text := fmt.Sprintf("%s (%s %s)", fsutil.Relative(dir, filepath.Dir(file)), entry.Provider.Short(m.tool), entry.Version)
			p, hasProvider, hasVersion := m.find(entry)
			if hasProvider && !hasVersion {
				otherVersion = append(otherVersion, text)
			} else if hasVersion && rejects(entry, p) {
				otherPlatform = append(otherPlatform, text)
			}
		}
	}
	if len(otherVersion) > 0 {
		warnings = append(warnings, fmt.Sprintf("%s selects a version that the mirror lacks, so init fails in %s.\n"+
			"To take the mirror's version, run `init -upgrade` there. To keep the file's, add it to the mirror, or commit the file and run sync",
			stage.LockFile, abridge(otherVersion)))
	}
	if len(otherPlatform) > 0 {
		warnings = append(warnings, fmt.Sprintf("%[1]s lacks the h1: checksum of the mirror's package for %[2]s, so init fails in %[3]s.\n"+
			"The file was probably written on another platform. Set lock_files = True in tf_providers_lock, and run that target.\n"+
			"Or run this there without the mirror, and commit the file: %[4]s providers lock -platform=%[2]s\n"+
			"In a Terragrunt unit, only this way works: terragrunt run -- providers lock -platform=%[2]s",
			stage.LockFile, m.packages[0].platform, abridge(otherPlatform), m.tool))
	}
	return warnings
}

func (m Mirror) find(entry lockfile.Locked) (found unpacked, hasProvider, hasVersion bool) {
	for _, p := range m.packages {
		if p.source != entry.Provider {
			continue
		}
		if p.version.Compare(entry.Version) == 0 {
			return p, true, true
		}
		hasProvider = true
	}
	return unpacked{}, hasProvider, false
}

// rejects reports whether init would refuse a package. It compares only h1: checksums with a directory, and accepts it if there are none.
func rejects(entry lockfile.Locked, p unpacked) bool {
	return slices.ContainsFunc(entry.Hashes, func(h provider.Hash) bool { return h.Scheme == provider.SchemeDir }) &&
		!slices.ContainsFunc(entry.Hashes, func(h provider.Hash) bool { return h.String() == p.hash })
}

func abridge(texts []string) string {
	const most = 3
	if len(texts) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(texts[:most], ", "), len(texts)-most)
	}
	return strings.Join(texts, ", ")
}
