package tgunits

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/format/toolfile"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/textfile"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// A generated directory calls the remote templates that lead to it, as if they were modules. So they are downloaded, upgraded, held back
// and verified like those. If that changes a template's fact, the units have to be read again.

// Templates are the remote templates with which units are read. One that is not locked is nil.
type Templates map[templateUse]*config.Remote

// templateUse identifies a template, because all that one stack file generates has the same commit of it.
type templateUse struct{ stack, source string }

// Adopt takes the templates that a plan has chosen for its consumers. If any is another, it returns true.
func (all Templates) Adopt(consumers []*pin.Consumer) (hasChanged bool) {
	for _, c := range consumers {
		for _, call := range c.TemplateCalls() {
			use := templateUse{c.Unit.Stack, call.Source}
			hasChanged = hasChanged || !reflect.DeepEqual(all[use], call.Found)
			all[use] = call.Found
		}
	}
	return hasChanged
}

// Unavailable is a locked template whose text was needed, and could not be read.
type Unavailable struct {
	Dir            string // of the stack file
	Source, Digest string
	Err            error
}

// finder supplies the remote templates of one stack file to an evaluator.
type finder struct {
	*buildtree.Tree
	Options
	dir        *buildtree.Directory
	isExcluded func(dir string) bool

	readsTemplates bool // otherwise no remote template is followed

	isListed    bool // only the directive leaves a template unlocked
	records     []fact.TemplateRecord
	unavailable []Unavailable
}

func (f *finder) file() string { return path.Join(f.dir.Path, filekind.StackFile) }

// locked returns the template for a generated directory, or nil. One that no plan has chosen yet is read as it is locked.
func (f *finder) locked(source, dir string) *config.Remote {
	if f.isExcluded(fsutil.Relative(f.Top, dir)) {
		return nil
	}
	use := templateUse{f.file(), source}
	if _, isRead := f.Templates[use]; !isRead {
		f.Templates[use] = f.Remote(config.RemoteCall{Source: source, Root: dir})
	}
	return f.Templates[use]
}

// find is Evaluator.FindRemote.
func (f *finder) find(r *terragrunt.Remote) error {
	parsed, err := module.ParseTemplate(r.Address(), f.Tool)
	if err != nil {
		return err
	}
	if f.isListed = f.dir.Settings().ListsProviders; f.isListed {
		return errors.New("a directive leaves it unlocked")
	}
	if r.Package, r.Subdir = parsed.Package, parsed.Subdir; !f.readsTemplates {
		return nil
	}
	found := f.locked(r.Source(r.File), r.Dir)
	if found == nil {
		return nil
	}
	if r.LockFile = found.LockFile; found.Template != nil {
		r.Template = f.fromPackage(r, found.Template)
	}
	record := fact.TemplateRecord{Key: fact.ModuleCallsKey(found.Package, path.Join(r.Subdir, r.File)), Digest: r.Template.Sum()}
	f.records = xslices.AppendNew(f.records, record)
	return nil
}

// origin returns that of the calls which the templates found so far may lead to.
func (f *finder) origin() *fact.StackOrigin {
	if len(f.records) == 0 {
		return nil
	}
	return &fact.StackOrigin{Templates: slices.Clone(f.records)}
}

// fromPackage returns the text of a locked template, or nil if that is unavailable.
func (f *finder) fromPackage(r *terragrunt.Remote, locked *fact.Template) *fact.Template {
	if locked.HasText() {
		return locked
	}
	source := r.Source(r.File)
	text, err := f.ReadTemplate(fact.Module{Source: source, Origin: f.origin()}, locked.Digest)
	if err != nil {
		err = fact.Errorf(fact.KindOf(err), "%s needs the files of %s: %w", f.file(), module.Shown(r.Package), err)
		f.unavailable = append(f.unavailable, Unavailable{f.dir.Path, r.Package, locked.Digest, err})
		return nil
	}
	return text
}

// remoteVersions returns what the version files of the remote templates that lead to a unit ask for, by their generated directories.
func remoteVersions(t *buildtree.Tree, u terragrunt.StackUnit) map[string][]toolfile.Choice {
	all := map[string][]toolfile.Choice{}
	for _, r := range u.Way {
		dir := fsutil.Relative(t.Top, r.Dir)
		all[dir] = nil
		for _, c := range cmp.Or(r.Template, &fact.Template{}).Versions {
			c.File = path.Join(dir, c.File)
			all[dir] = append(all[dir], toolfile.Choice(c))
		}
	}
	return all
}

// standIn returns the directory for a remote template, which has the path of its copy.
func standIn(dir string, r *terragrunt.Remote, tool provider.Tool) *buildtree.Directory {
	d := &buildtree.Directory{Path: dir, Files: []string{"terragrunt.hcl"}}
	if r.Template != nil {
		isOther := func(name string) bool { return !filekind.IsConfiguration(name, tool) }
		d.Configuration = slices.DeleteFunc(append(slices.Sorted(maps.Keys(r.Template.Files)), r.Template.Others...), isOther)
	}
	return d
}

// onlyCallsTemplates reports whether a generated directory is no unit, or is not known to be one yet.
func (u *unit) onlyCallsTemplates() bool {
	if u.generated == nil || u.generated.Remote == nil {
		return false
	}
	r := u.generated.Remote
	if r.Template == nil || r.File == filekind.StackFile {
		return true
	}
	_, isUnit := r.Template.Files[r.File]
	return !isUnit && !slices.ContainsFunc(r.Template.Others, filekind.IsUnitFile)
}

// callTemplates completes the source of a unit that remote templates lead to.
func (u *unit) callTemplates(t *buildtree.Tree) {
	for _, r := range u.generated.Way {
		u.source.Templates = append(u.source.Templates, r.Source(r.File))
	}
	r := u.generated.Remote
	if r == nil {
		return
	}
	u.source.File, u.source.Line = t.Abs(u.UnitFile()), max(u.sourceAt.Line, 1)
	if u.evaluation == nil {
		if !u.onlyCallsTemplates() {
			u.file.Err = fmt.Errorf("%s: the template cannot be parsed: %s", u.Path, r.Source(r.File))
			if slices.Contains(r.Template.Others, r.File) { // its text was not read
				u.file.Err = fmt.Errorf("%w. It must be HCL in UTF-8, within the size limit of %d MiB", u.file.Err, textfile.MaxBytes>>20)
			}
		}
		return
	}
	isIgnored := u.source.IsIgnored
	u.source.IsIgnored = func(file string) bool { return fsutil.IsWithin(t.Abs(u.Path), file) || isIgnored(file) } // an earlier generation

	if isOwnModule := u.source.Source == r.Source("."); !isOwnModule {
		u.addOwnFiles(t, r)
	}
}

// addOwnFiles adds the Terraform files of a remote template to its source. They count like generated ones, which Terragrunt writes later.
func (u *unit) addOwnFiles(t *buildtree.Tree, r *terragrunt.Remote) {
	for _, name := range u.Configuration {
		if file, ok := parseOwnFile(t, r, name); ok {
			u.source.Generated = slices.Insert(u.source.Generated, 0, file)
		} else {
			reason := unsupported("the remote template's " + name + " cannot be read with its source")
			u.evaluation.unknown = append(u.evaluation.unknown, withPlace(t, r.At, reason))
		}
	}
}

// parseOwnFile fails for a file that is invalid or unread, or that may call a subdirectory of its template.
func parseOwnFile(t *buildtree.Tree, r *terragrunt.Remote, name string) (file config.GeneratedFile, ok bool) {
	text, isRead := r.Template.Files[name]
	callsFolder := slices.ContainsFunc(r.Template.Others, func(other string) bool { return strings.Contains(text, `"./`+other) })
	file.Name = name
	ok = isRead && !callsFolder && file.Parse(text, filepath.Join(r.Dir, name), 1, t.Tool)
	return file, ok
}
