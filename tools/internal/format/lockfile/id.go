package lockfile

import (
	"cmp"
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// ID names a module extension. It is comparable.
//
// Releases of Bazel name the repository of a module differently, so one extension has several IDs:
//
//	@@rules_tf_mirror~0.1.0//tf:extensions.bzl%tf_repositories   up to Bazel 7.0, and where a build has two versions
//	@@rules_tf_mirror~//tf:extensions.bzl%tf_repositories        Bazel 7
//	@@rules_tf_mirror+//tf:extensions.bzl%tf_repositories        since Bazel 8
//	…%tf_repositories%<root>+tf                                  a usage with isolate = True
type ID struct {
	repo  string // canonical name of the repository, empty for the root module's
	pkg   string // package of the .bzl file
	file  string // name of the .bzl file in its package
	name  string // name of the extension
	usage string // of an isolated usage
}

// idPattern takes what Bazel reads, which is more than it writes: a single "@", and "/." behind the file. Somebody who
// forges an entry could use these.
var idPattern = lazyregexp.New(`(?s)^@{0,2}([^/@%:]*)//([^%:]*):([^%:]+?)(?:/\.)?%([^%]+)(?:%(.*))?$`)

// ParseID reads what a rule passes as str(Label("//tf:extensions.bzl")) + "%tf_repositories", or a name of a member of
// "facts".
func ParseID(text string) (ID, error) {
	id, ok := parseID(text)
	if !ok || strings.HasPrefix(text, "@") && !strings.HasPrefix(text, "@@") { // "@name" is the name in one module
		return ID{}, fmt.Errorf("extension id %q is not @@<repository>//<package>:<file>.bzl%%<extension>", text)
	}
	return id, nil
}

func parseID(text string) (ID, bool) {
	m := idPattern.FindStringSubmatch(text)
	if m == nil {
		return ID{}, false
	}
	return ID{repo: m[1], pkg: m[2], file: m[3], name: m[4], usage: m[5]}, true
}

// String returns the id as str(Label) gives it.
func (id ID) String() string { return "@@" + id.repo + id.inRepo() }

// member returns the name that Bazel gives the extension's members.
func (id ID) member() string {
	if id.repo == "" {
		return id.inRepo()
	}
	return id.String()
}

func (id ID) inRepo() string {
	text := "//" + id.pkg + ":" + id.file + "%" + id.name
	if id.usage != "" {
		text += "%" + id.usage
	}
	return text
}

// moduleRepo matches the repository of a module. Those that extensions generate have more separators: a++extension+b.
var moduleRepo = lazyregexp.New(`^([^~+]+)[~+][^~+]*$`)

// sameExtension reports whether two ids name one extension, perhaps in the words of different releases of Bazel.
func (id ID) sameExtension(other ID) bool {
	return id.pkg == other.pkg && id.file == other.file && id.name == other.name && id.sameModule(other)
}

// sameModule reports whether two extensions are of one module.
func (id ID) sameModule(other ID) bool {
	a, b := moduleRepo.FindStringSubmatch(id.repo), moduleRepo.FindStringSubmatch(other.repo)
	return id.repo == other.repo || a != nil && b != nil && a[1] == b[1]
}

// compare orders ids as Bazel orders members.
func (id ID) compare(other ID) int {
	return cmp.Or(
		strings.Compare(id.repo, other.repo),
		strings.Compare(id.pkg, other.pkg),
		strings.Compare(id.file, other.file),
		strings.Compare(id.name, other.name),
		strings.Compare(id.usage, other.usage),
	)
}
