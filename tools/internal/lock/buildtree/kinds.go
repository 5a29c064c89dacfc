package buildtree

import (
	"cmp"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"

	"rules_tf_mirror/tools/internal/support/xslices"
)

// The name of the Gazelle language, and the kinds of rules that sync writes.
const (
	LanguageName = "terraform"

	ModuleKind           = "tf_module"
	RootKind             = "tf_root_module"
	LockKind             = "tf_providers_lock"
	RequirementsTestKind = "tf_requirements_test"
	GroupKind            = "filegroup"
	GlobKind             = "tf_glob"
	ExportsKind          = "exports_files"
)

// Kinds has the attributes that sync maintains, by kind.
var Kinds = map[string]rule.KindInfo{
	ModuleKind:           merging("data", "deps", "providers", "remote_modules", "test_deps"),
	RootKind:             merging("providers", "remote_modules"),
	LockKind:             merging("mirror_json", "requirements"),
	RequirementsTestKind: merging("requirements", "srcs"),
	GroupKind:            merging("srcs"),
	GlobKind:             {MergeableAttrs: map[string]bool{"include": true}, NonEmptyAttrs: map[string]bool{"include": true}},
}

func merging(attributes ...string) rule.KindInfo {
	return rule.KindInfo{MergeableAttrs: xslices.Set(attributes), NonEmptyAttrs: map[string]bool{"srcs": true}}
}

// DefsLabel returns the file that rules are loaded from.
func DefsLabel(apparentName func(string) string) string {
	return "@" + cmp.Or(apparentName("rules_tf_mirror"), "rules_tf_mirror") + "//tf:defs.bzl"
}

// GroupPrefix begins the names of the filegroups that sync owns.
const GroupPrefix = "tf_data"

// GlobPrefix begins the names of the tf_glob rules that sync owns.
const GlobPrefix = "tf_glob"

// IsGroup reports whether a name is that of a filegroup or a tf_glob that sync owns.
func IsGroup(name string) bool {
	prefix, _, _ := strings.Cut(name, ".")
	return prefix == GroupPrefix || prefix == GlobPrefix
}

// RootName is the name of a module's default root.
const RootName = "tf"

// WorkspaceVisibility is the visibility of generated rules.
var WorkspaceVisibility = []string{"//:__subpackages__"}

// DependencyLock is the name of terraform's own lock file.
const DependencyLock = ".terraform.lock.hcl"
