package staging

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/checkout/selection"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Choice is the package that a module uses for a provider.
type Choice struct {
	stage.Package
	Locked lockfile.Locked // provider and version
}

// SelectPackages chooses a package of each provider.
func (m *Module) SelectPackages(constraints map[provider.Address]provider.Constraint, lock *lockfile.DependencyLock) ([]*Choice, error) {
	var chosen []*Choice
	var problems []error
	for _, a := range slices.SortedFunc(maps.Keys(constraints), provider.Address.Compare) {
		pkg, problem := m.SelectPackage(a, constraints[a], lock)
		chosen, problems = append(chosen, pkg), append(problems, problem)
	}
	return chosen, errors.Join(problems...)
}

// SelectPackage chooses as with_mirror does. It never takes another version in place of one that is unavailable, and fails if the
// record, the target's list and the lock file disagree.
func (m *Module) SelectPackage(a provider.Address, c provider.Constraint, lock *lockfile.DependencyLock) (*Choice, error) {
	if built := m.findBuilt(a); built != nil {
		return m.acceptBuilt(built, c)
	}
	f, listed := m.factors(a, c), m.listed(a)
	inFile, isInFile := lock.Pin(a)
	if isInFile && c.Allows(inFile.Version) {
		f.Present = inFile.Version.String()
	}
	choice, locked := selection.Select(f), cmp.Or(f.Locked...)
	version, _ := provider.ParseVersion(choice.Version)
	pkg := m.findPackage(a, version)
	overrulesRecord := m.Root != "" && len(listed) == 0 // a root has set aside a file that Git does not track
	listDecides := m.records().IsFormer() || f.Required.Newest(m.recorded(f.Required)) == ""
	isListedChoice := listDecides && slices.Contains(listed, choice.Version)
	isOtherVersion := locked != "" && locked != choice.Version && !isListedChoice
	switch {
	case f.Required.Newest(listed) != "" && !slices.Contains(listed, locked):
		return nil, tfversions.ListDiffers([]string{cmp.Or(m.Root, m.Label)}, a.Short(m.Tool), f.Required.Newest(listed), locked)
	case isOtherVersion && !overrulesRecord:
		return nil, fmt.Errorf("%s has %s %s, but the locked version for %s is %s.\n"+
			"If Git does not track that file, delete it. Otherwise run: %s",
			m.lockPath(), a.Short(m.Tool), version, cmp.Or(m.Root, m.Label), locked, syncCommand)
	case pkg == nil && choice.Reason == selection.LockFile:
		return nil, cmp.Or(m.refusal(a, version), m.notLocked(a, version))
	case pkg == nil:
		if locked != "" {
			c, _ = provider.ParseConstraint(locked)
		}
		return nil, cmp.Or(m.refusal(a, version), m.noPackage(a, c, provider.Version{}))
	case choice.Reason == selection.Unrecorded && f.Matching == "":
		if err := cmp.Or(m.noPackage(a, c, version), m.checkSettled(f)); err != nil {
			return nil, err
		}
	}
	if isInFile && f.Present == "" {
		return nil, fmt.Errorf("%s has %s %s, and the configuration requires %s. If that constraint is a mistake, correct it.\n%s",
			m.lockPath(), a.Short(m.Tool), inFile.Version, c.Canonical(), newLock())
	}
	return pkg, nil
}

// StatePackage chooses a package of a provider that only the state may need: the version in the lock file, or else the one that
// the record of the directory has, or else the newest that the target has. It is nil if there is none.
func (m *Module) StatePackage(a provider.Address, lock *lockfile.DependencyLock) (newest *Choice) {
	if built := m.findBuilt(a); built != nil {
		return built
	}
	if locked, ok := lock.Pin(a); ok {
		return m.findPackage(a, locked.Version)
	}
	for _, v := range m.Mirror.Versions(a) {
		newest = cmp.Or(m.findPackage(a, v), newest)
	}
	if recorded, err := provider.ParseVersion(cmp.Or(m.recorded(pin.OfProvider(a, provider.Any))...)); err == nil {
		return cmp.Or(m.findPackage(a, recorded), newest)
	}
	return newest
}

// findPackage returns the package of a version, nil if there is none.
func (m *Module) findPackage(a provider.Address, v provider.Version) *Choice {
	for _, pkg := range m.Mirror.Packages {
		if pkg.Source == a.String() && pkg.Version == v.String() {
			return &Choice{pkg, lockfile.Locked{Provider: a, Version: v}}
		}
	}
	return nil
}

func newLock() string {
	return "To lock another version, remove the provider's block from that file, which discards its version and checksums.\n" +
		"Then run sync to write the new version. Or, if tf_providers_lock has lock_files, run: " + hub.LockCommand()
}

// syncCommand updates BUILD files and mirror_json.
const syncCommand = "bazel run //:sync"

// thenSync follows the advice to add a hand-written entry.
const thenSync = "\nThen, if your BUILD files are generated, run: " + syncCommand

// gathering returns the advice for an entry that a generated mirror lacks.
func (m *Module) gathering() string {
	return fmt.Sprintf("To update %s and the BUILD files, run: %s\nIf you do not use sync, run: %s",
		m.Mirror.MirrorJSON, syncCommand, hub.LockCommand())
}

// entriesFile returns the name of the file that has the entries of the mirror.
func (m *Module) entriesFile() string { return cmp.Or(m.Mirror.MirrorJSON, "MODULE.bazel") }

// lockPath is the path of the module's lock file in the workspace.
func (m *Module) lockPath() string {
	_, dir, _ := strings.Cut(m.Dir+"/", "/")
	return dir + stage.LockFile
}

// DeclaredLock reads the module's own lock file. Those of modules that it calls mean nothing to terraform.
func (m *Module) DeclaredLock() (*lockfile.DependencyLock, error) {
	path, ok := m.Files[m.Dir+"/"+stage.LockFile]
	if !ok {
		return &lockfile.DependencyLock{}, nil
	}
	return lockfile.ReadDependencyLock(path, m.Tool)
}

// refusal says why one version of a provider is not there. It is nil if nothing was refused.
func (m *Module) refusal(a provider.Address, v provider.Version) error {
	if slices.Contains(m.Mirror.Omitted, a.String()+"/"+v.String()) {
		return fmt.Errorf("%s uses \"%s:%s\", which the target's providers attribute lacks.\nTo update it: %s\n"+
			"Sync cannot read generated files. If only those need the provider, add the entry to that attribute yourself",
			m.Label, a.Short(m.Tool), v, syncCommand)
	}
	for _, r := range m.Mirror.Refused {
		if r.Source == a.String() && r.Version == v.String() || r.Source == "" {
			return errors.New(r.Reason)
		}
	}
	return nil
}

// notLocked says that the locked version of a provider is not there, and how to go on.
func (m *Module) notLocked(a provider.Address, locked provider.Version) error {
	name := a.Short(m.Tool)
	problem := fmt.Sprintf("%s has %s %s, and %s %s.", m.lockPath(), name, locked, m.entriesFile(), m.has(a))
	if m.Mirror.MirrorJSON != "" {
		return fmt.Errorf("%s\n%s\nIf Git does not track that .terraform.lock.hcl, delete it first", problem, m.gathering())
	}
	return fmt.Errorf("%s\nTo keep that version, add to mirror of tf.download:\n    %q,\n%s -- --upgrade=%s",
		problem, name+":"+locked.String(), newLock(), name)
}

// noPackage says why the newest version that a module accepts cannot be had, and which line adds one. It is nil if
// chosen is that version. An unspecified one means that there is none at all.
func (m *Module) noPackage(a provider.Address, c provider.Constraint, chosen provider.Version) error {
	for _, r := range m.Mirror.Refused {
		if r.Source == a.String() && r.Concerns(c, chosen) || r.Source == "" && chosen.IsUnspecified() {
			return errors.New(r.Reason)
		}
	}
	if !chosen.IsUnspecified() {
		return nil
	}
	entry, wanted := a.Short(m.Tool), ""
	if c.String() != "" {
		wanted, entry = " "+c.Canonical(), entry+":"+c.Canonical()
	}
	problem := fmt.Sprintf("%s requires %s%s, and %s %s.", m.Label, a.Short(m.Tool), wanted, m.entriesFile(), m.has(a))
	if m.Mirror.MirrorJSON != "" {
		return fmt.Errorf("%s\n%s\nSync cannot read generated files. If only those need the provider, add %q to the list in %s yourself",
			problem, m.gathering(), entry, m.Mirror.MirrorJSON)
	}
	return fmt.Errorf("%s\nAdd to mirror of tf.download:\n    %q,"+thenSync, problem, entry)
}

func (m *Module) has(a provider.Address) string {
	if versions := m.mirrored(a); len(versions) > 0 {
		return "has " + strings.Join(versions, ", ")
	}
	return "does not have it"
}

// LockText returns a lock that names versions and no hashes: Bazel has checked the packages, and terraform would hash
// them again at each command.
func LockText(packages []*Choice, tool provider.Tool) []byte {
	entries := xslices.Map(packages, func(pkg *Choice) lockfile.Locked { return pkg.Locked })
	return lockfile.Format(entries, tool)
}
