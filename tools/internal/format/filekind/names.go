package filekind

import (
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// Inventory is the name of the file in which sync records the root modules, beside MODULE.bazel.
const Inventory = "tf_inventory.json"

// Names of what tools keep among the sources: their own directories, and state and plans.
var (
	toolFile   = lazyregexp.New(`^\.(terraform|git|bazel-tf)$|^\.tfmirror-|\.tfstate\.d$|^\..*\.lock\.info$|^locked\.tfversions$`)
	resultFile = lazyregexp.New(`\.tfstate((\.\d+)?\.backup)?$|(^|\.)tfplan(\.json)?$`)
)

// IsToolFile reports whether a base name is that of a file or directory that terraform, Git or these rules keep for themselves.
func IsToolFile(base string) bool {
	return toolFile.MatchString(base)
}

// IsResultName reports whether a base name is that of a state, a backup of one, or a plan.
func IsResultName(base string) bool {
	return resultFile.MatchString(base)
}

// IsFinderFile reports whether a base name is one that macOS gives to the metadata of a directory or of another file.
func IsFinderFile(base string) bool {
	return base == ".DS_Store" || strings.HasPrefix(base, "._")
}

// ToolDirectories hold downloads and working copies, and never sources.
var ToolDirectories = []string{".bazel-tf", ".terraform", ".terragrunt-cache"}

// tf/private/rules/files.bzl has the same names for the default of `data`.
var (
	neverData = lazyregexp.New(`\.tfstate|tfplan(\.json)?$|` +
		`^(plan\.out|\.git|\.terraform\.lock\.hcl|locked\.tfversions|MODULE\.bazel\.lock|tf_inventory\.json|BUILD(\.bazel)?)$`)
	secretFile = lazyregexp.New(`\.(tfvars(\.json)?|tfbackend|tfrc|bazelrc|env)$|^\.(env\..*|envrc|netrc|terraformrc|tofurc)$`)
)

// IsNeverData reports whether a base name may be that of a state or a plan, or is that of a file of Bazel or Git.
func IsNeverData(base string) bool {
	return neverData.MatchString(base)
}

// IsSecretName reports whether files with a base name often hold secrets.
func IsSecretName(base string) bool {
	return secretFile.MatchString(base)
}

// MayBeTerraform reports whether a base name may be that of any file of Terraform, OpenTofu or Terragrunt, such as prod.tfvars.json. It
// is quick enough to ask of every file in a monorepo.
func MayBeTerraform(base string) bool {
	for {
		dot := strings.IndexByte(base, '.')
		if dot < 0 {
			return false
		}
		if base = base[dot+1:]; strings.HasPrefix(base, "tf") || strings.HasPrefix(base, "tofu") || strings.HasPrefix(base, "hcl") {
			return true
		}
	}
}
