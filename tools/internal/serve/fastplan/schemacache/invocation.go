package schemacache

import (
	"fmt"
	"slices"
	"strings"
)

// knownFlags neither load other files nor print schemas, unlike -test-directory and -verbose.
var knownFlags = []string{"-filter", "-json", "-junit-xml", "-no-color", "-no-tests", "-parallelism", "-var", "-var-file"}

// checkInvocation returns why Terraform must start its providers itself, or nil. The proxies serve only `validate` and `test` with the
// knownFlags, and only without TF_CLI_ARGS*, TF_LOG*, TF_REATTACH_PROVIDERS and a TF_CLI_CONFIG_FILE other than /dev/null. A variable with
// an empty value does not count, except for TF_CLI_CONFIG_FILE. args must not be empty.
func checkInvocation(args, environ []string) error {
	if args[0] != "validate" && args[0] != "test" {
		return fmt.Errorf("the command is %s", args[0])
	}
	for _, arg := range args[1:] {
		if flag, _, _ := strings.Cut(arg, "="); strings.HasPrefix(flag, "-") && !slices.Contains(knownFlags, flag) {
			return fmt.Errorf("%s is set", flag)
		}
	}
	for _, variable := range environ {
		name, value, _ := strings.Cut(variable, "=")
		if value != "" && hasPrefix(name, "TF_CLI_ARGS", "TF_LOG", "TF_REATTACH_PROVIDERS") ||
			name == "TF_CLI_CONFIG_FILE" && value != "/dev/null" { // it may have dev_overrides
			return fmt.Errorf("%s is set", name)
		}
	}
	return nil
}

// mayAffectSchema reports whether an environment variable, given as NAME=VALUE, could change a provider's schema. It goes by the name
// alone, whoever has set the variable. It is false only for the names and prefixes that Bazel, its shell wrapper and this helper use in
// tests, such as TEST_*, TF_VAR_*, HOME and PATH, and so also for the user's own variables with such names. Any other could enable a
// provider's beta features, or supply a default that makes a required argument optional.
func mayAffectSchema(variable string) bool {
	return !hasPrefix(variable,
		"BAZEL_", "GTEST_", "GUNIT_", "RUNFILES_", "TEST_", "TESTBRIDGE_", "XML_OUTPUT_FILE=", "EXPERIMENTAL_SPLIT_XML_GENERATION=",
		"JAVA_RUNFILES=", "PYTHON_RUNFILES=", "RUN_UNDER_RUNFILES=",
		"_=", "__CF_", "BASH_FUNC_", "HOME=", "LANG=", "LC_", "LD_LIBRARY_PATH=", "LOGNAME=", "OLDPWD=", "PATH=", "PWD=", "SHLVL=",
		"TMPDIR=", "TZ=", "USER=",
		"CHECKPOINT_DISABLE=", "TF_CLI_CONFIG_FILE=", "TF_IN_AUTOMATION=", "TF_INPUT=", "TF_VAR_")
}

func hasPrefix(text string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
}
