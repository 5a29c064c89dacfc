package directories

import (
	"context"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/shortcommand"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/written"
)

// The files that a plan writes, such as a function's zip, travel with it to the job that applies it. Their names in a step's request and
// response are relative to the directory.

// lockWritten keeps other steps from the files that this one writes, because two directories that call one module write the same archive.
// Terragrunt gives each unit its own copy of the module, so a unit locks only what its plan has brought along.
func (d *directory) lockWritten(ctx context.Context) error {
	var files []config.Written
	if !isUnit(d.Directory) {
		files = d.readConfiguration(tfcli.Invocation{Dir: d.path(d.Name), Environ: d.environ}).Written
	}
	for name := range d.request.Archives {
		files = append(files, config.Written{File: fsutil.Absolute(d.path(d.Name), name)})
	}
	return d.lock(ctx, written.Locks(files, d.request.Action.Applies()))
}

// stampFiles returns the size and time of each file below the directory, by its name.
func (d *directory) stampFiles() map[string]string {
	isOther := xslices.Set(xslices.Map(d.Nested, d.path)) // they are being planned too
	isOther[d.path(filepath.Dir(shortcommand.Dir))] = true
	top, stamps := d.path(d.Name), map[string]string{}
	_ = filepath.WalkDir(top+string(filepath.Separator), func(file string, entry fs.DirEntry, err error) error { // top may be a link
		switch {
		case err != nil: // the plan has not written what it cannot read
		case entry.IsDir() && (isOther[file] || entry.Name() == ".git"):
			return fs.SkipDir
		case entry.Type().IsRegular():
			stamps[fsutil.Relative(top, file)] = digest.Stat(file)
		}
		return nil
	})
	return stamps
}

// saveFiles adds to a response the files below the directory that have changed since before, and the plan's archives wherever they are.
// workDir is where Terraform has run. before is nil if the plan has also initialized that directory.
func (d *directory) saveFiles(response *step.Response, workDir string, before map[string]string) error {
	archives, kept, err := written.InPlan(response.JSON)
	if err != nil {
		return err
	}
	top := d.path(d.Name)
	fromTop := func(name string) string {
		if file := fsutil.Absolute(workDir, name); !filepath.IsAbs(name) {
			name, _ = filepath.Rel(top, file) // both are absolute
		}
		return name
	}
	names := xslices.Map(archives, fromTop)
	for name, stamp := range d.stampFiles() {
		isOfInit := before == nil && strings.Contains("/"+name, "/.terraform/")
		if stamp != before[name] && !isOfInit && !d.isBookkeeping(name) {
			names = append(names, name)
		}
	}
	if !isUnit(d.Directory) {
		response.Record.Kept = written.Sums(top, kept)
	}
	if response.Archives, err = written.SaveArchives(top, names, d.request.ArchiveDir); err != nil {
		return err
	}
	response.Record.Executables = xslices.Filter(slices.Sorted(maps.Keys(response.Archives)), func(name string) bool {
		info, err := os.Stat(fsutil.Absolute(top, name))
		return err == nil && info.Mode()&0o100 != 0
	})
	return nil
}

// restoreFiles writes what saveFiles has saved.
func (d *directory) restoreFiles() error {
	top := d.path(d.Name)
	if err := written.RestoreArchives(top, d.request.Archives); err != nil {
		return err
	}
	for _, name := range d.request.Record.Executables {
		if err := os.Chmod(fsutil.Absolute(top, name), 0o755); err != nil {
			return err
		}
	}
	return nil
}

// isBookkeeping reports whether Terraform, Terragrunt or the wrapper writes a file again in the job that applies. The copy from the job
// that has planned may have that job's credentials and paths.
func (d *directory) isBookkeeping(name string) bool {
	base := filepath.Base(name)
	return records.MatchString("/"+name) || filekind.IsUnitFile(base) || filekind.IsConfiguration(base, d.Tool)
}

// records matches the files in which those programs describe a working directory. Terragrunt may run init again before any plan.
var records = lazyregexp.New(
	`/\.(terraform\.lock\.hcl|terragrunt-[^/]*|tfmirror[^/]*|terraform/(terraform\.tfstate|plugin_path|environment|modules/modules\.json))$`)
