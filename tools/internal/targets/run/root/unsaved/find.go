package unsaved

import (
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"strings"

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
	if match == nil || match[1] == "" || strings.Contains(match[1], directorySeparator) {
		return ""
	}
	target, err := url.QueryUnescape(match[1])
	if err != nil {
		return ""
	}
	return "/" + path.Join("/", dir) + ":" + target
}

// Directory is a root module or a unit without a target, in one of its workspaces.
type Directory struct {
	Dir       string // relative to the workspace of Bazel
	Program   string // terraform, tofu or terragrunt
	Workspace string // of Terraform
}

// directorySeparator is in no name of a target's state, which is escaped.
const directorySeparator = "="

// Name returns the file for an unsaved state of the directory, such as live/db/errored.terraform=prod.tfstate.
func (d Directory) Name() string {
	return path.Join(d.Dir, "errored."+d.Program+directorySeparator+url.QueryEscape(d.Workspace)+".tfstate")
}

// DirectoryOf is the inverse of Directory.Name.
func DirectoryOf(name string) (d Directory, isNamed bool) {
	name = filepath.ToSlash(name)
	match := fileName.FindStringSubmatch(path.Base(name))
	if match == nil {
		return d, false
	}
	program, escaped, isNamed := strings.Cut(match[1], directorySeparator)
	workspace, err := url.QueryUnescape(escaped)
	return Directory{Dir: path.Dir(name), Program: program, Workspace: workspace}, isNamed && err == nil
}
