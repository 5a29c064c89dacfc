package advice

import (
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const envPlaceholder = "{env}"

// family is files whose paths differ only in the name of an environment.
type family struct {
	pattern string
	files   map[string]File // by that name
}

func (f family) names() []string { return slices.Sorted(maps.Keys(f.files)) }

func (f family) all() []File { return slices.Collect(maps.Values(f.files)) }

func (f family) isShared() bool { return len(own(f.all())) < len(f.files) }

var (
	pathWord      = regexp.MustCompile(`[^/.]+`)
	accountNumber = regexp.MustCompile(`\.\d+\.`)
	// kindWord matches the parts of a word that say what kind of file it is.
	kindWord = regexp.MustCompile(`(^|[_-])(\{dir\}|terraform|backends?|state|configs?|conf|cfg|hcl|json|tfvars|tfbackend|auto|` +
		`s3|gcs|azurerm|http|consul|envs?|environments?|vars|variables|values)([_-]|$)`)
	// layerName matches the names of files that add to those of an environment.
	layerName = regexp.MustCompile(`^(all|base|common|defaults?|globals?|main|overrides?|secrets?|shared)$`)
)

// spell returns a path as a directive for the module in a directory would have it.
func spell(dir, file string) string {
	name, _ := filepath.Rel(dir, file) // both are relative
	name = accountNumber.ReplaceAllString(filepath.ToSlash(name), ".*.")
	if strings.HasPrefix(name, "../") {
		name = replaceWord(name, path.Base(dir), "{dir}", "/.")
	}
	return name
}

// replaceWord replaces a word wherever it stands between separators.
func replaceWord(text, word, with, separators string) string {
	isEdge := func(i int) bool { return i < 0 || i == len(text) || strings.IndexByte(separators, text[i]) >= 0 }
	var result strings.Builder
	for i := 0; i < len(text); {
		if strings.HasPrefix(text[i:], word) && isEdge(i-1) && isEdge(i+len(word)) {
			result.WriteString(with)
			i += len(word)
		} else {
			result.WriteByte(text[i])
			i++
		}
	}
	return result.String()
}

// candidateNames returns the words of a spelled path that could name an environment, those of the base name first.
func candidateNames(spelled string) (names []string) {
	for _, element := range slices.Backward(strings.Split(spelled, "/")) {
		for _, word := range pathWord.FindAllString(element, -1) {
			for stripped := ""; stripped != word; {
				stripped = word
				word = strings.Trim(kindWord.ReplaceAllString(word, "/"), "/")
			}
			if word != "" && !strings.ContainsAny(word, "*/") {
				names = append(names, word)
			}
		}
	}
	return names
}

// families groups files by the pattern that each of their names gives. The likeliest comes first.
func families(dir string, files []File, namesOf func(spelled string) []string) (all []family) {
	index := map[string]int{}
	for _, f := range files {
		spelled := spell(dir, f.Path)
		for _, name := range namesOf(spelled) {
			pattern := replaceWord(spelled, name, envPlaceholder, "/._-")
			if pattern == spelled {
				continue
			}
			if _, exists := index[pattern]; !exists {
				index[pattern] = len(all)
				all = append(all, family{pattern, map[string]File{}})
			}
			all[index[pattern]].files[name] = f
		}
	}
	slices.SortStableFunc(all, func(a, b family) int { return len(b.files) - len(a.files) })
	return all
}

// namesOfStates returns the environments that backend files stand for.
func namesOfStates(dir string, files []File) []string {
	all := families(dir, files, candidateNames)
	if len(all) == 0 {
		return nil
	}
	isLayer := func(name string) bool { return layerName.MatchString(name) && all[0].files[name].State == "" }
	return slices.DeleteFunc(all[0].names(), isLayer)
}

// namesOfValues returns the environments that variable files stand for. It takes two files that are alternatives.
func namesOfValues(dir string, files []File) []string {
	namesOf := func(spelled string) []string {
		return slices.DeleteFunc(candidateNames(spelled), layerName.MatchString)
	}
	for _, f := range families(dir, files, namesOf) {
		if len(f.files) > 1 && !areParts(f.all()) {
			return f.names()
		}
	}
	return nil
}

// areParts reports whether files all have values and none in common, as network.tfvars and dns.tfvars of one deployment would.
func areParts(files []File) bool {
	isSet := map[string]bool{}
	for _, f := range files {
		if len(f.Values) == 0 {
			return false
		}
		for name := range f.Values {
			if isSet[name] {
				return false
			}
			isSet[name] = true
		}
	}
	return true
}

// completeFamilies returns the families that have a readable file for each environment. No file is in two of them.
func completeFamilies(dir string, files []File, names []string) (complete []family) {
	readable := slices.DeleteFunc(slices.Clone(files), func(f File) bool { return f.Values == nil })
	for _, f := range families(dir, readable, func(string) []string { return names }) {
		if len(f.files) == len(names) && len(without(f.all(), complete)) == len(names) {
			complete = append(complete, f)
		}
	}
	return complete
}

// without returns the files that are in none of some families.
func without(files []File, used []family) []File {
	isUsed := map[string]bool{}
	for _, f := range used {
		for _, file := range f.files {
			isUsed[file.Path] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(files), func(f File) bool { return isUsed[f.Path] })
}

// contradict reports whether two of some families give a variable different values, so that their order matters.
func contradict(all []family) bool {
	type variable struct{ env, name string }
	values := map[variable]string{}
	for _, f := range all {
		for env, file := range f.files {
			for name, value := range file.Values {
				if earlier, isSet := values[variable{env, name}]; isSet && earlier != value {
					return true
				}
				values[variable{env, name}] = value
			}
		}
	}
	return false
}
