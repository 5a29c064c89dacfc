package advice

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// sides says whether further files come before those of the environments, after them, or both.
type sides struct{ before, after bool }

// otherFiles reports whether some families fail to account for one of a script's arguments, and where its commands show such a file.
// A family gives a deployment one file, so it does not account for both $ENV.tfvars and $SIZE.tfvars.
func (s Script) otherFiles(arguments []FileArgument, dir string, all []family) (at sides, exist bool) {
	familyOf := func(a FileArgument) int {
		return slices.IndexFunc(all, func(f family) bool { return a.mayName(f, dir, path.Dir(s.Path), ".") })
	}
	taken := make([][]FileArgument, len(all))
	for n, a := range arguments {
		i := familyOf(a)
		if i >= 0 && !slices.ContainsFunc(taken[i], a.mayAddTo) {
			taken[i] = append(taken[i], a)
			continue
		}
		exist = true
		isOwnFile := func(b FileArgument) bool { return b.Line == a.Line && familyOf(b) >= 0 }
		follows := slices.ContainsFunc(arguments[:n], isOwnFile)
		mayBeSwapped := follows && i >= 0 // either of the two may be the environment's
		at.before = at.before || mayBeSwapped || slices.ContainsFunc(arguments[n+1:], isOwnFile)
		at.after = at.after || follows
	}
	return at, exist
}

// mayAddTo reports whether one deployment may get both files.
func (a FileArgument) mayAddTo(b FileArgument) bool {
	return a.Text != b.Text && (a.Line == b.Line || computedPart.MatchString(a.Text+b.Text))
}

// checkoutDir matches the usual variables for the working directory and the top of a checkout.
var checkoutDir = regexp.MustCompile(`^«(pwd|curdir|(github_)?workspace|ci_project_dir|sourcesdirectory)»/`)

// mayName reports whether the argument may name a file of a family from one of some directories. A computed directory could be anywhere,
// so it matches only as the name of the environment.
func (a FileArgument) mayName(f family, dirs ...string) bool {
	parent, base := path.Split(checkoutDir.ReplaceAllString(a.Text, ""))
	isOtherPart := func(part string) bool { return computedPart.MatchString(base) && !strings.Contains(base, part) }
	if path.IsAbs(parent) || slices.ContainsFunc(computedPart.FindAllString(parent, -1), isOtherPart) {
		return false
	}
	for env, file := range f.files {
		relative := computedPart.ReplaceAllLiteralString(parent, env)
		isThere := func(dir string) bool { return path.Join(dir, relative) == path.Dir(file.Path) }
		if slices.ContainsFunc(dirs, isThere) && file.mayHaveName(base) {
			return true
		}
	}
	return false
}

// mayHaveName reports whether a base name in a script may be the file's. A name that is all computed says nothing, and matches no file.
func (f File) mayHaveName(name string) bool {
	pattern := computedPart.ReplaceAllString(name, "*")
	matches, _ := path.Match(pattern, path.Base(f.Path)) // a malformed pattern matches nothing
	return matches && strings.Trim(pattern, "*.") != ""
}

// mayWrite reports whether a script may change or replace one of some files.
func (s Script) mayWrite(files []File) bool {
	return slices.ContainsFunc(files, func(f File) bool { return slices.ContainsFunc(s.Handles[path.Ext(f.Path)], f.mayHaveName) })
}

var (
	baseName = regexp.MustCompile(`[\w.«»*-]*\.[a-zA-Z]\w*`)
	// inertLine matches a comment, or a pattern in a list, such as the paths that start a pipeline.
	inertLine = regexp.MustCompile(`^\s*(#|//|-\s+\S*\*\S*\s*$)`)
	// noHandling matches a test for a file, and the prefix of Python's format strings.
	noHandling = regexp.MustCompile(`(\[|\btest) +(! +)?-[efrs] +\S+|\bf["']`)
)

// nameCounts has, for the base name of each file, how often a script has it other than as an argument for Terraform. There are too many
// ways to write a file to list them, so each such use counts as one.
type nameCounts map[string]int

// add counts the names in a line, less those of the arguments that begin in it.
func (c nameCounts) add(line string, arguments []argument) {
	for _, name := range baseName.FindAllString(unquote.Replace(noHandling.ReplaceAllString(line, "")), -1) {
		c[name]++
	}
	for _, a := range arguments {
		for _, name := range baseName.FindAllString(a.value, -1) {
			c[name]--
		}
	}
}

func (c nameCounts) byExtension() map[string][]string {
	names := map[string][]string{}
	for name, count := range c {
		if count > 0 {
			names[path.Ext(name)] = append(names[path.Ext(name)], name)
		}
	}
	return names
}
