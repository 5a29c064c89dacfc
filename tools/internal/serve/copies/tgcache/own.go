package tgcache

import (
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// ownNames are the files that a unit adds to its source, relative to the top of the copy.
type ownNames struct {
	files        map[string]terragrunt.Generated // by name; zero for a copied file, which yields to none of the package
	isIncomplete bool                            // the path of a generated file is unknown
}

// ownNamesOf predicts the files that Terragrunt adds to the copy of the unit in dir: its generated files, its variable files,
// .terraform.lock.hcl, and the files of dir outside hidden directories. All their names begin with subdir, where the unit runs. It omits a
// generated file with an absolute path. If a path or an include cannot be evaluated, it marks the result as incomplete.
func ownNamesOf(dir string, unit terragrunt.Unit, subdir string) ownNames {
	own := ownNames{files: map[string]terragrunt.Generated{}, isIncomplete: unit.Unread.IsSet()}
	for _, generated := range unit.Generated {
		if generated.Path.Unknown.IsSet() {
			own.isIncomplete = true
		} else if !filepath.IsAbs(generated.Path.Text) {
			own.files[path.Join(subdir, generated.Path.Text)] = generated
		}
	}
	for _, name := range unit.VariableFiles {
		own.files[path.Join(subdir, name)] = terragrunt.Generated{Path: terragrunt.Value{Text: name}}
	}
	own.files[path.Join(subdir, stage.LockFile)] = terragrunt.Generated{}
	_ = fsutil.Walk(dir, func(name string, info fs.FileInfo) error { // Terragrunt reports what it cannot copy
		if !info.IsDir() {
			own.files[path.Join(subdir, name)] = terragrunt.Generated{}
		} else if name != "." && strings.HasPrefix(info.Name(), ".") {
			return fs.SkipDir
		}
		return nil
	})
	return own
}

// asPrepared returns the copy with the own files that Terragrunt has really put there, which ownNamesOf can only predict. It adds the files
// that a manifest lists, and removes those in whose place the source's file has stayed. ungenerated are the files of the download that have
// kept Terragrunt from generating a file, and that the package in fresh would not have in the way.
func (c unitCopy) asPrepared(old unitStamp, fresh, unitDir string) (_ unitCopy, ungenerated []string) {
	c.isPrepared, c.own.files = true, maps.Clone(c.own.files)
	unchanged := inplace.Copy{Dir: c.top}.Matching(old.Files)
	for _, name := range fsutil.ListFiles(c.top) {
		generated, isOwn := c.own.files[name]
		inUnit := filepath.Join(unitDir, fsutil.Relative(c.path(c.source.subdir), c.path(name)))
		switch isOfSource := c.clone[name] || unchanged[name] != ""; {
		case !isOwn:
			if !c.isState(name) && c.isCopied(name) { // by include_in_copy
				c.own.files[name] = terragrunt.Generated{}
			}
		case !isOfSource:
		case generated == terragrunt.Generated{}:
			if fsutil.Load(inUnit) != fsutil.Load(c.path(name)) { // such as the lock file of a source, if the unit has none
				delete(c.own.files, name)
			}
		case generated.YieldsTo(c.path(name)):
			if packaged := filepath.Join(fresh, name); !fsutil.Exists(packaged) || !generated.YieldsTo(packaged) {
				delete(c.own.files, name)
				ungenerated = append(ungenerated, name)
			}
		}
	}
	return c, ungenerated
}

func (o ownNames) has(name string) bool {
	_, isOwn := o.files[name]
	return isOwn
}

// addedTo returns the names in former and the unit's present files, sorted and each once.
func (o ownNames) addedTo(former []string) []string {
	names := slices.AppendSeq(slices.Clone(former), maps.Keys(o.files))
	slices.Sort(names)
	return slices.Compact(names)
}

// isLoaded reports whether Terraform reads a file of that name without being told to: configuration, or an automatically loaded variable
// file.
func (c unitCopy) isLoaded(name string) bool {
	return filekind.IsConfiguration(path.Base(name), c.cache.Tool) || filekind.IsAutoLoaded(path.Base(name))
}

// isState reports whether a file is in a .terraform directory, or has .tfstate in its name and is a state or its backup. Such a file is
// never replaced, even if the source has committed it. Configuration and variable files outside .terraform are never states. For a name
// with another ending than .tfstate or .backup, isState reads the file's first bytes.
func (c unitCopy) isState(name string) bool {
	switch {
	case isInDataFolder(name):
		return true
	case !strings.Contains(name, ".tfstate"), c.isLoaded(name):
		return false
	}
	return path.Ext(name) == ".tfstate" || path.Ext(name) == ".backup" || needsHolding(c.top, name) // and not s3.tfstate.policy.json
}

func isInDataFolder(name string) bool {
	return slices.Contains(strings.Split(name, "/"), stage.DataFolder)
}

// rules returns the copy as package inplace takes it, with the rules for what may stay beside the package that is unpacked in fresh. former
// are the own names of the last stamp.
//
// Own files stay: states, Terragrunt's files, the unit's files unless they yield to the package's, and those in c.ofHook and c.packed. So
// do the unit and stack files that Terragrunt has rewritten in a stored source, and, if the unit's files are not all known, loaded files
// with Terragrunt's signature. Of the other files that the package lacks, these cannot stay: the unit's former files, files of another
// commit, and what Terraform would load in a directory of the package.
func (c unitCopy) rules(fresh string, former []string) inplace.Copy {
	isPackaged := func(name string) bool { return fsutil.Exists(filepath.Join(fresh, name)) }
	isOwn := func(name string) bool {
		switch {
		case c.isState(name), strings.HasPrefix(path.Base(name), ".terragrunt-"), slices.Contains(c.ofHook, name):
			return true
		case slices.Contains(c.packed, name):
			return true
		case c.own.has(name):
			return !isPackaged(name) || !c.own.files[name].YieldsTo(filepath.Join(fresh, name))
		case c.source.isStored() && (filekind.IsUnitFile(name) || path.Base(name) == filekind.StackFile) && isPackaged(name):
			locked, found := fsutil.Load(filepath.Join(fresh, name)), fsutil.Load(c.path(name))
			_, isRewritten := terragrunt.Rewritten(locked, found) // Terragrunt stores a catalog after it has rewritten the templates there
			return isRewritten || normalized(name, locked) == normalized(name, found)
		case c.own.isIncomplete && c.isLoaded(name):
			return strings.Contains(fsutil.Load(c.path(name)), terragrunt.Signature)
		}
		return false
	}
	isConfiguration := func(name string) bool {
		isOfAnotherCommit := c.clone[name] || c.isFromStore(name) // which fileset() would see
		if _, wasOwn := slices.BinarySearch(former, name); wasOwn || isOfAnotherCommit {
			return true
		}
		return c.isLoaded(name) && isPackaged(path.Dir(name)) // another directory may be a TF_DATA_DIR, with installed modules
	}
	return inplace.Copy{Dir: c.top, IsOwn: isOwn, IsConfiguration: isConfiguration}
}
