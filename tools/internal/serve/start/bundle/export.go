package bundle

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/wrapper"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
)

// ErrNotLocked says that Bazel has resolved a package without recording it. The bundle would run it in a checkout that does not lock it.
var ErrNotLocked = errors.New("a bundle has only what MODULE.bazel.lock records")

// Target is what Bazel has built. Each stamp is the package.json of a repository that has a package.zip.
type Target struct {
	Settings      wrapper.Settings // with the archives of the modules
	Platform      string
	ToolStamp     string   // empty under tf.local
	PackageStamps []string // also those of Settings.Programs
}

// Warnings returns a warning for each thing that the bundle will lack: Terraform under tf.local, and unavailable providers, programs and
// modules.
func (t Target) Warnings() (warnings []string) {
	if t.ToolStamp == "" {
		warnings = append(warnings, fmt.Sprintf("MODULE.bazel has tf.local, so the bundle runs the %s on PATH", t.Settings.Tool))
	}
	versions := map[string][]string{}
	for _, r := range t.Settings.Mirror.Refused {
		versions[r.Source] = append(versions[r.Source], r.Version)
	}
	for _, source := range slices.Sorted(maps.Keys(versions)) {
		known := slices.DeleteFunc(versions[source], func(version string) bool { return version == "" })
		name := strings.TrimSpace(cmp.Or(source, "every provider") + " " + strings.Join(slices.Compact(known), " and "))
		warnings = append(warnings, "the bundle lacks "+name+", so the directories that need it will fail")
	}
	for _, p := range t.Settings.Programs {
		if p.Missing != "" {
			name := strings.TrimSpace(p.Name + " " + p.Version)
			warnings = append(warnings, "the bundle lacks "+name+", so the directories that need it will fail")
		}
	}
	if len(t.Settings.Mirror.RefusedModules) > 0 {
		warnings = append(warnings, "the bundle lacks the modules that could not be resolved")
	}
	return warnings
}

// Form says what a bundle has of its packages.
type Form int

// The forms of a bundle.
const (
	Full     Form = iota // their archives
	Unpacked             // their files
)

// Export writes a bundle of t to dir. The bundle appears whole or not at all, and replaces only an empty directory or an earlier bundle.
// Export returns ErrNotLocked if MODULE.bazel.lock lacks one of the packages. It calls waiting if another process has locked the parent of
// dir.
func Export(ctx context.Context, t Target, dir string, form Form, waiting func(parent string)) error {
	if err := checkPlatform(t.Platform); err != nil {
		return fmt.Errorf("%w.\nExport it on such a machine or in such a container", err)
	}
	facts, err := readFacts(t.Settings)
	if err != nil {
		return notLocked(err)
	}
	archives, toolSHA256, err := t.archives()
	if err != nil {
		return err
	}
	if toolSHA256 != "" && !facts.HasToolArchive(toolSHA256) {
		return notLocked(fmt.Errorf("it lacks this release of %s", t.Settings.Tool))
	}
	settings := t.Settings
	if settings.Mirror, err = asLocked(settings.Mirror, t.Platform, facts); err != nil {
		return notLocked(err)
	}
	if settings.Programs, err = programsAsLocked(settings.Programs, facts); err != nil {
		return notLocked(err)
	}
	settings.Program, settings.Workspace, settings.Shell.Workspace = "", "", ""
	settings.Shell.IsBundle = true
	m := manifest{Format: format, Platform: t.Platform, ToolSHA256: toolSHA256, Sizes: sizesOf(archives), Settings: settings}
	return replace(ctx, dir, waiting, func(scratch string) error { return write(ctx, scratch, m, archives, form) })
}

// notLocked wraps cause in ErrNotLocked, with the advice to run the lock target and export again.
func notLocked(cause error) error {
	return fmt.Errorf("%w: %w.\nWith Bazel 8.6 or later, run: %s\nThen export the bundle again",
		ErrNotLocked, cause, hub.LockCommand())
}

// readFacts returns the extension's facts in the workspace's MODULE.bazel.lock.
func readFacts(s wrapper.Settings) (fact.Facts, error) {
	id, err := lockfile.ParseID(s.Shell.Extension)
	if err != nil {
		return nil, err
	}
	file, err := lockfile.ReadBazel(filepath.Join(s.Workspace, "MODULE.bazel.lock"))
	if err != nil {
		return nil, err
	}
	return file.Facts(id)
}

// archives returns the path of the archive of each module, provider and program, by its SHA-256, and the SHA-256 of Terraform's archive,
// which is empty under tf.local. It fails for a damaged stamp.
func (t Target) archives() (paths map[string]string, toolSHA256 string, _ error) {
	paths = map[string]string{}
	for _, m := range t.Settings.Mirror.Modules {
		paths[m.Package.SHA256] = m.Archive
	}
	stamps := slices.Clone(t.PackageStamps)
	if t.ToolStamp != "" {
		stamps = append(stamps, t.ToolStamp)
	}
	for _, stamp := range stamps {
		sum := checksumIn([]byte(fsutil.Load(stamp)))
		if sum == "" {
			return nil, "", fmt.Errorf("%s is damaged.\n%s", stamp, refetchAdvice)
		}
		paths[sum] = filepath.Join(filepath.Dir(fsutil.RealPath(stamp)), "package.zip")
		if stamp == t.ToolStamp {
			toolSHA256 = sum
		}
	}
	return paths, toolSHA256, nil
}

// sizesOf returns the size of each archive, by SHA-256. It omits an archive that the output base has lost; the export fails later, when it
// copies that archive.
func sizesOf(archives map[string]string) map[string]int64 {
	sizes := map[string]int64{}
	for sum, path := range archives {
		if info, err := os.Stat(path); err == nil {
			sizes[sum] = info.Size()
		}
	}
	return sizes
}

// checksumIn returns the member sha256 of a JSON object, such as a stamp or a package's fact, or "".
func checksumIn(text []byte) string {
	var value struct{ SHA256 string }
	_ = json.Unmarshal(text, &value)
	return value.SHA256
}

// programsAsLocked returns programs without this machine's paths and error messages, for bundle.json. It fails if the facts lack the
// archive of an available program.
func programsAsLocked(programs []stage.Program, facts fact.Facts) ([]stage.Program, error) {
	programs = slices.Clone(programs)
	for i, p := range programs {
		programs[i].Path = ""
		if p.Missing != "" {
			programs[i].Missing = unresolved(p.Name, p.Version)
		} else if !facts.HasToolArchive(p.SHA256) {
			return nil, fmt.Errorf("it lacks %s %s", p.Name, p.Version)
		}
	}
	return programs, nil
}

// unresolved returns the message with which a bundle refuses a package that was unavailable at its export.
func unresolved(source, version string) string {
	return strings.TrimSpace(source+" "+version) + " was unavailable when the bundle was exported. " +
		"For the cause, run `" + hub.LockCommand() + "`. Then export again"
}

// asLocked returns mirror as bundle.json stores it: each module is described by its fact and has no archive path, and this machine's error
// messages are gone. So the result depends only on MODULE.bazel.lock. It fails if the facts lack a provider or module of the mirror, or
// have another checksum for it.
func asLocked(mirror stage.Mirror, platform string, facts fact.Facts) (stage.Mirror, error) {
	for _, p := range mirror.Packages {
		if checksumIn(facts[fact.PackageKeyOf(p.Source, p.Version, platform)]) != p.SHA256 {
			return mirror, fmt.Errorf("it lacks %s %s for %s", p.Source, p.Version, platform)
		}
	}
	mirror.Modules = slices.Clone(mirror.Modules)
	for i, m := range mirror.Modules {
		name := m.FactName()
		recorded, err := facts.ServedPackage(name)
		if err != nil {
			return mirror, err
		}
		if recorded.Content != m.Package.Content {
			return mirror, fmt.Errorf("it lacks the module %s", name)
		}
		if m.Package.SHA256 != recorded.SHA256 { // the helper has packed the files, and an older fact lacks that checksum
			recorded.PackedSHA256 = m.Package.SHA256
		}
		mirror.Modules[i].Package = recorded
		mirror.Modules[i].Archive = ""
	}
	return withoutLocalErrors(mirror, platform, facts), nil
}

// withoutLocalErrors returns mirror with a general message in place of each reason for a refusal that does not follow from the facts. The
// text of a failed request may name a proxy, or a file of this machine.
func withoutLocalErrors(mirror stage.Mirror, platform string, facts fact.Facts) stage.Mirror {
	mirror.Refused = slices.Clone(mirror.Refused)
	for i, r := range mirror.Refused {
		if facts[fact.PackageKeyOf(r.Source, r.Version, platform)] == nil {
			mirror.Refused[i].Reason = unresolved(r.Source, r.Version)
		}
	}
	mirror.RefusedModules = slices.Clone(mirror.RefusedModules)
	for i := range mirror.RefusedModules {
		mirror.RefusedModules[i].Reason = unresolved("the module", "")
	}
	return mirror
}
