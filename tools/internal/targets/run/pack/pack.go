// Package pack writes a module, its data and the local modules that it calls into an archive, which `terraform init`
// accepts as a module source. The bytes of the archive depend only on the names and contents of its files.
package pack

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/staging"
)

// The kinds of errors that a change of a BUILD file repairs, besides staging.ErrMissingDeps.
var (
	ErrOutside    = errors.New("is outside the archive")
	ErrUndeclared = errors.New("undeclared data")
)

// Module says what to pack. Names are relative to the root of the runfiles, such as _main/live/main.tf.
type Module struct {
	Tool        provider.Tool
	Label       string            // of the module's target, for messages
	Dir         string            // name of the module's directory
	Files       map[string]string // paths of files and directories, by name
	Undeclared  []string          // names of the other files in packages whose tf_module has no data attribute
	StripPrefix string            // the directory of the module's repository that becomes the top of the archive
}

// Write writes the archive. The extension of out, .tar.gz or .zip, selects the format.
func Write(m Module, out string) error {
	top := path.Join(m.repository(), m.StripPrefix)
	if err := m.checkInside(top); err != nil {
		return err
	}
	staged, err := os.MkdirTemp("", "tfmirror-pack")
	if err != nil {
		return err
	}
	defer os.RemoveAll(staged)
	if err := m.link(staged); err != nil {
		return err
	}
	if err := m.checkComplete(staged); err != nil {
		return err
	}
	subdir := strings.TrimPrefix(m.Dir, top+"/")
	if dir := filepath.Join(staged, top); !m.staging().IsModule(dir) {
		if err := fsutil.Write(filepath.Join(dir, guardFile), guard(subdir), 0o644); err != nil {
			return err
		}
	}
	var archive bytes.Buffer
	if err := compress(&archive, filepath.Join(staged, top), out); err != nil {
		return err
	}
	return fsutil.Replace(out, &archive, 0o644)
}

func (m Module) repository() string {
	name, _, _ := strings.Cut(m.Dir, "/")
	return name
}

func (m Module) staging() *staging.Module {
	return &staging.Module{Tool: m.Tool, Label: m.Label, Dir: m.Dir}
}

// checkInside fails if a file has no place below the top of the archive.
func (m Module) checkInside(top string) error {
	for _, name := range slices.Sorted(maps.Keys(m.Files)) {
		rel, isOwn := strings.CutPrefix(name, m.repository()+"/")
		switch {
		case !isOwn:
			return fmt.Errorf("%s of %s %w, because it is in another repository. Copy it into the module's package with a rule, "+
				"and list the copy instead", name, m.Label, ErrOutside)
		case !strings.HasPrefix(name, top+"/"):
			return fmt.Errorf("%s of %s %w. Set strip_prefix to a directory that contains it, or remove strip_prefix", rel, m.Label, ErrOutside)
		}
	}
	return nil
}

// link lays the files out. Terraform ignores the lock file of a module that is called, and not every checkout has it.
func (m Module) link(staged string) error {
	for _, name := range slices.Sorted(maps.Keys(m.Files)) {
		to := filepath.Join(staged, filepath.FromSlash(name))
		if path.Base(name) == stage.LockFile || fsutil.Exists(to) { // a declared directory may contain it
			continue
		}
		if err := fsutil.Link(m.Files[name], to); err != nil {
			return err
		}
	}
	return nil
}

// checkComplete fails if the configuration needs a module or a file of the workspace that the archive would lack.
func (m Module) checkComplete(staged string) error {
	base := filepath.Join(staged, m.repository())
	o := config.Options{Tool: m.Tool, Base: base, Paths: true, Install: config.InstallNothing}
	c, err := config.Read(filepath.Join(staged, m.Dir), o)
	if err != nil {
		return err
	}
	missing := slices.DeleteFunc(c.Local, func(call config.Call) bool { return m.staging().IsModule(filepath.Join(base, call.Dir)) })
	if err := m.staging().MissingDeps(missing); err != nil {
		return err
	}
	for _, name := range m.Undeclared {
		rel := strings.TrimPrefix(name, m.repository()+"/")
		i := slices.IndexFunc(c.Paths, func(p fileref.Path) bool { return mayRead(p, rel) })
		if i >= 0 && !fsutil.Exists(filepath.Join(staged, name)) {
			return undeclared(c.Paths[i], rel)
		}
	}
	for _, p := range c.Paths { // Undeclared has nothing of a module with data, nor of other packages
		if p.IsRequired && !fsutil.Exists(filepath.Join(base, filepath.FromSlash(p.Name))) {
			return undeclared(p, p.Name)
		}
	}
	return nil
}

func undeclared(p fileref.Path, file string) error {
	return fmt.Errorf("%w: %s:%d may read %s. An archive has only declared files, since others may hold secrets.\n"+
		"List the files that this module reads in data of its tf_module, or run: bazel run //:sync",
		ErrUndeclared, p.File, p.Line, file)
}

func mayRead(p fileref.Path, file string) bool {
	isBelow := p.Name == "." || strings.HasPrefix(file, p.Name+"/")
	return file == p.Name || isBelow && strings.HasSuffix(file, p.Extension)
}

const guardFile = "main.tf"

// guard returns the configuration for the top of an archive whose module is in a subdirectory. Terraform would accept a
// source without the subdirectory as an empty module, and plan to destroy the module's resources.
func guard(subdir string) []byte {
	return fmt.Appendf(nil, `output "wrong_source" {
  value = null

  precondition {
    condition     = path.module == ""
    error_message = %q
  }
}
`, "The module is in a subdirectory of this archive. Append //"+subdir+" to its source.")
}
