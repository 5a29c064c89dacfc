package unsaved

import (
	"net/url"
	"path"
	"path/filepath"
	"slices"

	"github.com/bazelbuild/buildtools/labels"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// fileName matches terraform's own name, and those that Collect gives.
var fileName = lazyregexp.New(`^errored(?:\.([^@]+)(?:@\d+)?)?\.tfstate$`)

// Find returns the unsaved states of all targets in a workspace, relative to it.
func Find(workspace string) []string {
	return slices.DeleteFunc(fsutil.ListFiles(workspace), func(name string) bool {
		return !fileName.MatchString(filepath.Base(name)) || !fsutil.IsRegular(filepath.Join(workspace, name))
	})
}

// Name is the inverse of Label.
func Name(label string) string {
	parsed := labels.Parse(label)
	return path.Join(parsed.Package, "errored."+url.QueryEscape(parsed.Target)+".tfstate")
}

// Label returns the target whose state a file of Find has. It is empty if the name does not tell.
func Label(name string) string {
	dir, base := path.Split(filepath.ToSlash(name))
	match := fileName.FindStringSubmatch(base)
	if match == nil || match[1] == "" {
		return ""
	}
	target, err := url.QueryUnescape(match[1])
	if err != nil {
		return ""
	}
	return "/" + path.Join("/", dir) + ":" + target
}
