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
	l.values = provenValues(m, completeFamilies(m.Dir, varFiles, l.names), l.areOwn)
	if backends := completeFamilies(m.Dir, backendFiles, l.names); len(backends) == 1 {
		l.backends = backends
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

// provenValues returns the families that belong into the directive: the module's own, and shared ones that it cannot do without. None
// does if they contradict each other, since no file tells their order.
func provenValues(m Module, all []family, areNamesOwn bool) []family {
	owned := slices.DeleteFunc(slices.Clone(all), family.isShared)
	isNeeded := func(f family) bool {
		return slices.ContainsFunc(m.Required, func(name string) bool {
			return setInAll([]family{f}, name) && !setInAll(owned, name) && !slices.Contains(m.Preset, name)
		})
	}
	isOnlyOne := !areNamesOwn && len(all) == 1
	proven := slices.DeleteFunc(slices.Clone(all), func(f family) bool { return f.isShared() && !isNeeded(f) && !isOnlyOne })
	if contradict(proven) {
		return nil
	}
	return proven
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
