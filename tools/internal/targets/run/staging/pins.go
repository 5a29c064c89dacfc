package staging

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/former"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/checkout/selection"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// mirrored returns the versions of a provider that the mirror has.
func (m *Module) mirrored(a provider.Address) (versions []string) {
	return xslices.Map(m.Mirror.Versions(a), provider.Version.String)
}

// listed returns the versions of a provider in the target's providers. Needs has them in lower case.
func (m *Module) listed(a provider.Address) []string {
	versions, available := m.Mirror.Needed(pin.OfProvider(a, provider.Any), m.Tool), m.mirrored(a)
	for i, version := range versions {
		if j := slices.IndexFunc(available, func(v string) bool { return strings.EqualFold(v, version) }); j >= 0 {
			versions[i] = available[j]
		}
	}
	return versions
}

// records returns the reader of the versions files. A module of another repository has none.
func (m *Module) records() *records.Reader {
	if m.reader == nil {
		m.reader = records.New(m.Mirror, m.Tool, nil)
		if m.isInWorkspace() {
			m.reader = records.In(m.Checkout, m.Mirror, m.Tool)
		}
	}
	return m.reader
}

func (m *Module) isInWorkspace() bool { return strings.HasPrefix(m.Dir+"/", "_main/") }

// name returns the module's directory in its repository.
func (m *Module) name() string { return path.Dir(m.lockPath()) }

// CheckRecord returns why the versions of the module's directory cannot be read, such as a merge conflict.
func (m *Module) CheckRecord() error { return m.records().Check(m.name()) }

// recorded returns the versions of a provider that the directory's record has for the target, allowed or not.
func (m *Module) recorded(r pin.Requirement) []string {
	record, _ := m.records().Of(m.name(), former.Need{Requirement: r, Root: m.Root}) // see CheckRecord
	return record.OfTarget(tfversions.TargetName(m.name(), m.Root), r.Source).Versions()
}

// linkVersions gives an action a Checkout with only the versions files, which the configuration must not see.
func (m *Module) linkVersions() error {
	m.Checkout = filepath.Join(m.Out, versionsFiles)
	files := map[string]string{}
	if info, err := os.Stat(m.TopVersions); err == nil && info.Size() > 0 {
		files[path.Dir(m.Mirror.MirrorJSON)] = m.TopVersions
	}
	if own := m.Files[path.Join(m.Dir, tfversions.FileName)]; own != "" {
		files[m.name()] = own
	}
	for dir, file := range files {
		if err := fsutil.Link(file, filepath.Join(m.Checkout, dir, tfversions.FileName)); err != nil {
			return err
		}
	}
	return nil
}

// factors returns what is known about a provider of the target, apart from its lock file. Locked has the allowed version of the record.
// Without one, and in the former format, it has that of the target's list.
func (m *Module) factors(a provider.Address, c provider.Constraint) selection.Factors {
	r := pin.OfProvider(a, c)
	f := selection.Factors{Required: r, Mirrored: m.mirrored(a), Owner: selection.User}
	locked, listed := r.Newest(m.recorded(r)), r.Newest(m.listed(a))
	if m.records().IsFormer() {
		locked = cmp.Or(listed, locked)
	}
	f.Locked = strings.Fields(cmp.Or(locked, listed))
	var entries []pin.Entry
	for _, e := range m.Mirror.Selected {
		if !m.isGeneratedLine(e) { // a line says nothing about who uses it
			entries = append(entries, e.Entry())
		}
	}
	f.Matching, _ = pin.Choose(r, pin.Candidates{Entries: entries})
	return f
}

func (m *Module) isGeneratedLine(e stage.Selection) bool {
	return !e.IsListed && m.Mirror.MirrorJSON != "" && !m.records().IsFormer()
}

// checkSettled refuses to guess for a root without a version. Only dev may have tried the newest line, or it may have been rolled back.
func (m *Module) checkSettled(f selection.Factors) error {
	r, fitting := f.Required, f.Allowed()
	isLine := func(e stage.Selection) bool { return e.Source == r.Source && m.isGeneratedLine(e) }
	if m.Root == "" || len(fitting) < 2 || !slices.ContainsFunc(m.Mirror.Selected, isLine) {
		return nil
	}
	return fmt.Errorf("%w: %s has no allowed version of %s, and the mirror has %s.\n%s\n"+
		"If locking does not read its module, add one of them to its providers attribute",
		records.ErrUnrecorded, m.Root, pin.Short(r.Source, m.Tool), strings.Join(fitting, ", "), m.gathering())
}

// FindPinConflict returns an entry of a lock file that contradicts the target's pins, or nil. A target without any pin follows the file.
func (m *Module) FindPinConflict(lock *lockfile.DependencyLock) *lockfile.Locked {
	if !m.hasPins() {
		return nil
	}
	for _, pkg := range m.Mirror.Packages {
		a, _ := provider.ParseAddress(pkg.Source, m.Tool) // no lock file has an invalid one
		locked, isLocked := lock.Pin(a)
		if isLocked && m.findBuilt(a) == nil && !m.accepts(a, locked.Version) {
			return &locked
		}
	}
	return nil
}

func (m *Module) hasPins() bool {
	record, _ := m.records().Of(m.name()) // see CheckRecord
	return record != nil || pin.Lists{Providers: slices.Concat(m.Mirror.Needs, m.Listed)}.HasVersions()
}

// accepts reports whether a version is among the target's pins of a provider, or else its module's, or else is in the mirror.
func (m *Module) accepts(a provider.Address, version provider.Version) bool {
	r := pin.OfProvider(a, provider.Any)
	ofModule, _ := pin.Lists{Providers: m.Listed}.Versions(r, m.Tool)
	for _, pins := range [][]string{m.listed(a), m.recorded(r), ofModule} {
		if len(pins) > 0 {
			return slices.Contains(pins, version.String())
		}
	}
	return slices.Contains(m.mirrored(a), version.String())
}
