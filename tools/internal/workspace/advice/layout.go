package advice

import (
	"regexp"
	"slices"
)

// layout is the files of a module, as far as they fall into environments.
type layout struct {
	names    []string // of the environments; none if the files do not tell
	areOwn   bool     // the module's own files give them. Shared files do not show that it is deployed to each
	values   []family
	backends []family // at most one

	otherValues, otherBackends []File // that may be passed too
}

func layoutOf(m Module) layout {
	varFiles, backendFiles := m.sortFiles()
	l := layout{areOwn: true}
	if l.names = namesOf(m.Dir, own(varFiles), own(backendFiles)); l.names == nil {
		l = layout{names: namesOf(m.Dir, varFiles, backendFiles)}
	}
	if values := l.usable(completeFamilies(m.Dir, varFiles, l.names)); !contradict(values) { // no file tells their order
		l.values = values
	}
	if backends := completeFamilies(m.Dir, backendFiles, l.names); len(backends) == 1 {
		l.backends = l.usable(backends)
	}
	l.otherValues = without(varFiles, l.values)
	l.otherBackends = without(backendFiles, l.backends)
	return l
}

var usualName = regexp.MustCompile(`(?i)^(dev|development|test|qa|uat|stage|staging|preprod|prod|production|sandbox)$`)

// namesOf returns the environments that files stand for. A single backend file, such as remote.tfbackend, may be named after anything.
func namesOf(dir string, varFiles, backendFiles []File) []string {
	names := namesOfStates(dir, backendFiles)
	isConfirmed := slices.ContainsFunc(names, usualName.MatchString) || len(completeFamilies(dir, varFiles, names)) > 0
	if len(names) > 1 || isConfirmed {
		return names
	}
	return namesOfValues(dir, varFiles)
}

// usable returns the families that belong into the directive. A shared one may be another module's, even if it sets a variable that
// this one requires. It is offered only if the environments are named after it, and so are a question themselves.
func (l layout) usable(all []family) []family {
	if !l.areOwn && len(all) == 1 {
		return all
	}
	return slices.DeleteFunc(all, family.isShared)
}

// setInAll reports whether each environment gets a variable from one of some families.
func setInAll(all []family, variable string) bool {
	if len(all) == 0 {
		return false
	}
	return !slices.ContainsFunc(all[0].names(), func(env string) bool {
		return !slices.ContainsFunc(all, func(f family) bool { return f.files[env].sets(variable) })
	})
}

func filesOf(all []family) (files []File) {
	for _, f := range all {
		files = append(files, f.all()...)
	}
	return files
}
