package tgcache

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// template is the remote source from which a stack generates a directory. One without a url stands for the blocks of a stack that cannot be
// evaluated.
type template struct {
	terragrunt.Remote
	stackDir string            // of the stack file that the user has written
	stack    *terragrunt.Stack // what that file generates
	url, ref string

	isListed bool  // it is below `# tf:terragrunt listed`, so Terragrunt downloads it even under --locked
	unlocked error // why the mirror cannot supply it

	pkg   stage.RemoteModule
	files string // the unpacked package; empty if it is listed or unlocked

	needsObjects bool           // Terragrunt needs the real Git objects of the ref
	objects      *fact.Template // has those objects, if it needs them
	lacksTag     bool           // among those objects, because the server has forgotten the locked one
}

// isServed reports whether the template's locked package has been unpacked.
func (t template) isServed() bool { return t.files != "" }

// LocalDir returns the real path of dir if no unit at or below it can have a remote template, and otherwise "". That is the value for
// Cache.Local.
func (c Cache) LocalDir(dir string) string {
	all := c.readTemplates(append(directoriesWith(dir, filekind.StackFile), dir), "", func(string) bool { return false })
	if slices.ContainsFunc(all, func(t template) bool { return t.url != "" || t.unlocked != nil }) {
		return ""
	}
	return fsutil.RealPath(dir)
}

// TemplateCalls returns, as calls, the remote templates from which the user's own stack files generate a unit, except listed ones. It
// unpacks nothing, so it omits those that a remote stack names.
func (c Cache) TemplateCalls(unit string) (calls []records.Call) {
	if unit = fsutil.RealPath(unit); c.isLocal(unit) {
		return nil
	}
	for _, t := range c.readTemplates([]string{unit}, "", func(string) bool { return false }) {
		leadsToUnit := t.Dir == unit || t.File == filekind.StackFile && fsutil.IsWithin(t.Dir, unit)
		if s, err := module.ParseTemplate(t.Address(), c.Tool); err == nil && leadsToUnit && !t.isListed {
			calls = append(calls, c.templateCall(t.Dir, s))
		}
	}
	return calls
}

func (c Cache) templateCall(dir string, s module.Source) records.Call {
	return records.Call{Dir: c.show(dir), Source: s, IsTemplate: true, IsInUnit: true}
}

// isLocal reports whether a unit is at or below c.Local, so that it cannot have a remote template.
func (c Cache) isLocal(unit string) bool { return c.Local != "" && fsutil.IsWithin(c.Local, unit) }

// readTemplates evaluates the user's stack files in and above dirs, and returns their remote templates. If isNeeded is true for a generated
// directory, it fetches the locked template unless that is listed, unpacks it into scratch, and follows the templates that it names. A
// template that the mirror cannot supply has the reason in its field unlocked. For a stack that cannot be evaluated and may download, it
// adds a template without a URL. It also fetches the Git objects of the templates that need them. A unit without a block for a branch gets
// the commit of another unit of its stack.
func (c Cache) readTemplates(dirs []string, scratch string, isNeeded func(dir string) bool) (all []template) {
	unpacked := map[string]unpackResult{} // by package
	objects := map[string]objectsResult{} // likewise
	facts := sync.OnceValue(func() lockfile.Extensions {
		file := filepath.Join(c.Checkout, "MODULE.bazel.lock")
		extensions, _ := lockfile.ParseExtensions(file, []byte(fsutil.Load(file))) // useRealObjects reports the objects as missing
		return extensions
	})
	for _, stackDir := range c.ownStacks(dirs) {
		base := template{stackDir: stackDir, stack: new(terragrunt.Stack), isListed: terragrunt.IsListed(c.Checkout, stackDir)}
		recorded, start, hasRemote, hasUnrecorded := map[string]records.Call{}, len(all), false, false
		evaluator := terragrunt.NewEvaluator(c.Checkout, nil)
		evaluator.FindRemote = func(r *terragrunt.Remote) error {
			s, err := module.ParseTemplate(r.Address(), c.Tool)
			if hasRemote = true; err != nil {
				return err
			}
			r.Package, r.Subdir = s.Package, s.Subdir
			// One generation has one commit of a branch. So a new or excluded unit shares that of its stack.
			call := c.templateCall(r.Dir, s)
			if sibling, isKnown := recorded[s.Package]; s.MayBeBranch() && c.Records.IsRecorded(call) {
				recorded[s.Package] = call
			} else if isKnown {
				call = sibling
			} else if s.MayBeBranch() {
				hasUnrecorded = true
			}
			t := base
			t.Remote = *r
			if t.url, t.ref = s.GitRef(); isNeeded(r.Dir) && !t.isListed {
				t.unlocked = c.unpackTemplate(&t, call, scratch, unpacked)
			}
			if t.isServed() {
				r.Template, _ = module.ReadTemplate(t.files, s.Subdir) // Terragrunt reports a missing one
			}
			t.needsObjects = s.NeedsGitObjects(r.Template, s.Subdir)
			all = append(all, t)
			return nil
		}
		if *base.stack = evaluator.Stack(stackDir); hasUnrecorded && len(recorded) > 0 { // a recorded unit may have come after a new one
			all = all[:start]
			*base.stack = evaluator.Stack(stackDir)
		}
		for i, t := range all[start:] {
			if t.needsObjects {
				found := c.objectsOf(t, c.recordOf(t, all[start:], facts()), objects)
				all[start+i].objects, all[start+i].lacksTag, all[start+i].unlocked = found.objects, found.lacksTag, found.err
			}
		}
		unread := base.stack.MayDownload
		if base.stack.Invalid != nil && hasRemote { // otherwise Terragrunt's own message is the better one
			unread = base.stack.Invalid.Error()
		}
		if unread != "" { // such a stack must not be generated together with one whose refs are served
			base.Dir = filepath.Join(stackDir, terragrunt.StackDir)
			if !base.isListed && (hasRemote || c.OnlyLocked) {
				base.unlocked = notLocked(unread)
			}
			all = append(all, base)
		}
	}
	return all
}

// ownStacks returns the real paths of the directories in or above dirs that have a stack file which Terragrunt has not generated. It looks
// only inside the checkout, and sorts the result.
func (c Cache) ownStacks(dirs []string) (found []string) {
	evaluator, top, isSeen := terragrunt.NewEvaluator(c.Checkout, nil), fsutil.RealPath(c.Checkout), map[string]bool{}
	for _, dir := range dirs {
		for dir = fsutil.RealPath(dir); fsutil.IsWithin(top, dir) && !isSeen[dir]; dir = filepath.Dir(dir) {
			if isSeen[dir] = true; evaluator.HasOwnStack(dir) {
				found = append(found, dir)
			}
		}
	}
	return slices.Sorted(slices.Values(found))
}

// unpackResult also keeps a failure, so that an unreachable server is asked once, and not for each unit.
type unpackResult struct {
	files string
	err   error
}

// unpackTemplate sets t.pkg to the locked package of call, and t.files to a directory in scratch with its files. It fetches and unpacks
// each package only once, and keeps the result or the error in unpacked. After an error, t.files stays empty.
func (c Cache) unpackTemplate(t *template, call records.Call, scratch string, unpacked map[string]unpackResult) (err error) {
	if t.pkg, err = c.packageOf(call, ""); err != nil {
		return err
	}
	result, isTried := unpacked[t.pkg.Source]
	if !isTried {
		result.files, result.err = c.unpack(t.pkg, filepath.Join(scratch, "files", strconv.Itoa(len(unpacked))))
		unpacked[t.pkg.Source] = result
	}
	if result.err == nil {
		t.files = result.files
	}
	return result.err
}

// objectsResult has the Git objects of a package, or why they cannot be read.
type objectsResult struct {
	objects  *fact.Template
	lacksTag bool
	err      error
}

// objectsOf returns the Git objects that a record names. It fetches their own package and reads them from there, once for each, and keeps
// the result in read. A record of generation 17 has the objects itself. If the annotated tag is missing, it tries formerTag, and sets
// lacksTag if that finds none either. After an error, the objects are empty, but not nil. It does not verify the objects against the
// template's commit, which useRealObjects does.
func (c Cache) objectsOf(t template, record *fact.Template, read map[string]objectsResult) objectsResult {
	if record.GitObjects == nil {
		return objectsResult{objects: record}
	}
	name := record.GitObjects.NameFor(t.pkg.Source)
	if result, isTried := read[name]; isTried {
		return result
	}
	objects := &fact.Template{}
	pkg, err := c.packageOf(records.Call{Source: module.Source{Package: name}}, "")
	if err == nil && c.Fetch != nil {
		pkg, err = c.Fetch(pkg)
	}
	if err == nil {
		objects, err = module.ReadGitObjects(pkg.Archive, *record.GitObjects)
	}
	lacksTag := err == nil && objects.Tag == nil && record.GitObjects.Head != record.GitObjects.Package.Commit
	if lacksTag {
		objects.Tag = c.formerTag(record.GitObjects.Head)
	}
	read[name] = objectsResult{cmp.Or(objects, &fact.Template{}), lacksTag && objects.Tag == nil, err}
	return read[name]
}

// recordOf returns the fact in the checkout's lock file that tells the Git objects of a template's ref, or an empty one if there is none.
// It prefers a fact that has the annotated tag.
//
// Terragrunt names a unit's copy, which may hold a local state, after the ref's object. So all templates of one stack get the same record,
// whatever the order of their blocks. If none of them has a record yet, they take that of another template of the package.
func (c Cache) recordOf(t template, ofStack []template, extensions lockfile.Extensions) *fact.Template {
	var own, others []*fact.Template
	for _, facts := range extensions.Facts {
		for key := range facts {
			name, file, _ := fact.CutModuleCallsKey(key)
			if name != t.pkg.Source {
				continue
			}
			hasKey := func(other template) bool {
				return other.Package == t.Package && path.Join(other.Subdir, other.File) == file
			}
			switch calls, ok, _ := facts.ModuleCalls(name, file, c.Tool); {
			case !ok || calls.Template == nil || module.WithoutText(calls.Template).GitObjects == nil:
			case slices.ContainsFunc(ofStack, hasKey):
				own = append(own, calls.Template)
			default:
				others = append(others, calls.Template)
			}
		}
	}
	if len(own) == 0 {
		own = others
	}
	if len(own) == 0 {
		return &fact.Template{}
	}
	// A record with the annotated tag comes first. A template that was first locked after the tag had moved lacks it.
	tagOf := func(t *fact.Template) string {
		objects := module.WithoutText(t).GitObjects
		return strings.TrimPrefix(objects.Head, objects.Package.Commit)
	}
	return slices.MaxFunc(own, func(a, b *fact.Template) int { return cmp.Compare(tagOf(a), tagOf(b)) })
}

// about prefixes err with the generated directory to which a template belongs.
func (c Cache) about(t template, err error) error {
	return fmt.Errorf("the template of %s: %w", c.show(t.Dir), err)
}
