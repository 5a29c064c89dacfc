package environment

import (
	"fmt"
	"path"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Placeholders.
const (
	envName    = "{env}"
	dirName    = "{dir}"
	dirPath    = "{path}"
	parentName = "{parent}"
)

var (
	// directoryPlaceholder matches those that depend on the module's directory. Its group is the index in {path[0]}.
	directoryPlaceholder = lazyregexp.New(`\{(?:dir|parent|path(?:\[(\d{1,3})\])?)\}`)
	anyPlaceholder       = lazyregexp.New(`\{[^{}]*\}`)
	namedPlaceholder     = lazyregexp.New(`\{[\w\[\]-]+\}`)
	// blank matches what a template has in place of a value, such as <ACCOUNT>.
	blank    = lazyregexp.New(`<[^<>]*>`)
	ownBlank = lazyregexp.New(`<[A-Z]+>`)
)

func checkPlaceholders(all []string) error {
	for _, found := range all {
		if found != envName && !directoryPlaceholder.MatchString(found) {
			return fmt.Errorf("unknown placeholder %s. Use %s, %s, %s, %s or {path[0]}, or * in a file name",
				found, envName, dirName, parentName, dirPath)
		}
	}
	return nil
}

// fill replaces the placeholders.
func (x expansion) fill(text, env string) string {
	return anyPlaceholder.ReplaceAllStringFunc(text, func(placeholder string) string {
		if placeholder == envName {
			return env
		}
		if directoryPlaceholder.MatchString(placeholder) {
			return x.directory(placeholder)
		}
		return placeholder // it was quoted
	})
}

// directory returns the value of a directoryPlaceholder. It is "." if the module has no such directory.
func (x expansion) directory(placeholder string) string {
	below := "."
	if x.root != x.Dir {
		below = strings.TrimPrefix(x.root, x.Dir+"/")
	}
	switch placeholder {
	case dirName:
		return path.Base(x.root)
	case parentName:
		return path.Base(path.Dir(x.root))
	case dirPath:
		return below
	}
	index, _ := strconv.Atoi(directoryPlaceholder.FindStringSubmatch(placeholder)[1]) // it has at most three digits
	if elements := strings.Split(below, "/"); index < len(elements) {
		return elements[index]
	}
	return "."
}

// namelessPlaceholder returns a placeholder that would put "." into the address of a state or into a variable, or "". In a path,
// "." is harmless, and it is what {path} means beside the directive.
func (x expansion) namelessPlaceholder() string {
	placeholders := directoryPlaceholder.FindAllString(fmt.Sprint(x.Workspace, x.Variables, x.BackendConfig), -1)
	return xslices.Find(placeholders, func(placeholder string) bool { return placeholder != dirPath && x.directory(placeholder) == "." })
}
