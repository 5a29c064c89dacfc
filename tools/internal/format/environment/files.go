package environment

import (
	"path"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

var backendFile = lazyregexp.New(`\.tfbackend$|((^|[/._-])backends?([/._-].*)?|^state/.*)\.(hcl|conf|config|cfg)$|` +
	`(^|[/.])backend([._-][^/]*)?\.tfvars$|^backends/.*\.tfvars$`)

// IsBackendFile reports whether a path looks like that of a file for -backend-config.
func IsBackendFile(name string) bool {
	nearest := path.Join(path.Base(path.Dir(name)), path.Base(name))
	isTerraform := strings.Contains(name, ".tftest.") || strings.Contains(name, ".tfmock.") || path.Base(name) == ".terraform.lock.hcl"
	return backendFile.MatchString(nearest) && !isTerraform && path.Base(name) != "terragrunt.hcl"
}

// IsVarFile reports whether a path is that of a variable file.
func IsVarFile(name string) bool { return path.Ext(strings.TrimSuffix(name, ".json")) == ".tfvars" }

var sample = lazyregexp.New(`(^|[/._-])(example|sample|template)[._-][^/]*$|(^|/)(tests|testdata|examples?|fixtures)/`)

// HoldsValues reports whether a path looks like that of a variable or backend file, and not like a sample or the input of a test.
func HoldsValues(name string) bool {
	switch path.Ext(name) {
	case ".tf", ".md": // most files, and the expressions are slow
		return false
	}
	return (IsVarFile(name) || IsBackendFile(name)) && !sample.MatchString(name)
}
