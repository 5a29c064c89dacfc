package install

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
	"rules_tf_mirror/tools/internal/serve/copies/planmark"
	"rules_tf_mirror/tools/internal/serve/inuse"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
)

// Modules keeps .terraform/modules of the working directory equal to the verified packages. The plain tool and with_mirror install
// there too, and modules write into their own directories.
type Modules struct {
	modinstall.Installation

	t         *target.Root
	dir       workdir.Dir
	lease     *workdir.Lease
	notesFile string
	isIgnored map[string]bool // by Bazel, for the directory of a copy
}

// NewModules installs nothing yet. notesFile is where earlier releases have noted the copies of this working directory.
func NewModules(t *target.Root, dir workdir.Dir, lease *workdir.Lease, notesFile string) *Modules {
	return &Modules{t: t, dir: dir, lease: lease, notesFile: notesFile, isIgnored: map[string]bool{}}
}

// Install reads the configuration into Config, and installs the remote modules that it calls.
func (m *Modules) Install(ctx context.Context, line tfcli.CommandLine, o config.Options) (err error) {
	run := modinstall.TargetRun{
		Options: o, Plans: line.Plans(), MayChange: m.lease.IsExclusive(), Omits: m.omits, Missing: m.t.Contents.NoModule,
		UsesOnlyBackend: line.Use() == tfcli.UsesBackend,
	}
	if line.Use() == tfcli.AppliesPlan && !m.t.IsStep { // a step compares its plan's record, and may plan again
		run.Applied = planmark.Read(line.File())
	}
	if run.MayChange {
		run.Earlier = m.readNotes()
	}
	m.Installation, err = m.locked().InstallForTarget(ctx, run)
	if errors.Is(err, modinstall.ErrMustChange) {
		if err := m.lease.Exclusive(); err != nil {
			return err
		}
		return m.Install(ctx, line, o) // the run that was waited for may account for the difference
	}
	for _, change := range m.Changes {
		m.t.Say("%s", change)
	}
	for _, warning := range m.Warnings {
		m.t.Say("Warning: in %s, %s", m.t.Show(m.dir.Path()), warning)
	}
	if err == nil && run.Earlier != nil { // the stamps have taken its place
		_ = os.Remove(m.notesFile)
	}
	return err
}

func (m *Modules) locked() *modinstall.Locked { return m.t.Contents.Locked(m.dir.Path()) }

// Guard can keep with_mirror from replacing the copies. Other targets wait for the lease.
func (m *Modules) Guard() inuse.Guard { return m.locked().Guard("") }

// BeginPlan comes before a plan. finish marks its file with the packages of the copies.
func (m *Modules) BeginPlan() (finish func(file string) error) {
	packages := m.locked().BeginPlan("", m.Config)
	return func(file string) error {
		if packages == nil {
			return nil
		}
		return planmark.Mark{Modules: packages()}.AddTo(file)
	}
}

// readNotes returns the copies that an earlier release has installed. It has noted each file's link, hash, or size and time.
func (m *Modules) readNotes() map[string]modinstall.EarlierCopy {
	var notes map[string]struct {
		Content string
		Files   map[string]string
	}
	if !fsutil.LoadJSON(m.notesFile, &notes) {
		return nil
	}
	copies := map[string]modinstall.EarlierCopy{}
	for key, note := range notes {
		dir := filepath.Join(m.dir.Path(), stage.DataFolder, "modules", key)
		files := inplace.Fingerprint(dir)
		for name, content := range files {
			file, noted := filepath.Join(dir, name), note.Files[name]
			switch {
			case noted == "":
				delete(files, name)
			case noted == digest.Stat(file): // which was also noted after a run had overwritten the file
				files[name] = modinstall.UnknownContent
			case content != inplace.LinkPrefix+noted && noted != digest.File(file):
				delete(files, name)
			}
		}
		copies[key] = modinstall.EarlierCopy{Content: strings.TrimSuffix(note.Content, " with plain links"), Files: files}
	}
	return copies
}
