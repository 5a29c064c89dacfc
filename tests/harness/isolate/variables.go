package isolate

import (
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// The variables that an isolated process keeps.
var (
	// Programs need these to start.
	ofSystem = strings.Fields(`PATH PWD TMPDIR USER LOGNAME JAVA_HOME DEVELOPER_DIR LD_LIBRARY_PATH NIX_LD NIX_LD_LIBRARY_PATH
		SSL_CERT_FILE SSL_CERT_DIR COMSPEC PATHEXT SYSTEMDRIVE SYSTEMROOT TEMP TMP USERNAME WINDIR`)

	// These name the tools of tests and benchmarks, or select their cases. A new one that starts with TEST_ needs no entry.
	ofTests = strings.Fields(`ACT ATLANTIS AWS_MIRROR BAZEL BAZEL_REMOTE CONFTEST DIRENV MISE MOTO OTHER_BAZEL PROVIDERS RENOVATE
		TERRAFORM TERRAFORM_DOCS TERRAFORM_OLDEST TERRAGRUNT TFLINT TFLINT_RULESET TOFU TRIVY WEED
		BASELINE_HELPER BAZEL_FLAGS CI MACHINES ONLINE REMOTE_EXECUTOR ROOTS ROOTS_EDITS ROOTS_SEED TFMIRROR_BENCH_PROVIDER VPC_MODULE`)

	// These belong to the go command, tools/test and `bazel test`. GOOGLE_CREDENTIALS is not among them.
	ofRunners = regexp.MustCompile(`^(GO[A-Z0-9]+$|CGO_|GO_TEST_|TEST_|RUNFILES_|COVERAGE_)`)

	// These stay only with ONLINE, for the tests that use public hosts.
	ofProxy = regexp.MustCompile(`(?i)^(https?|all|no)_proxy$`)
)

// Keeps reports whether an isolated process has the user's value of a variable.
func Keeps(name string) bool {
	if runtime.GOOS == "windows" {
		name = strings.ToUpper(name)
	}
	if ofProxy.MatchString(name) {
		return os.Getenv("ONLINE") != ""
	}
	return slices.Contains(ofSystem, name) || slices.Contains(ofTests, name) || ofRunners.MatchString(name)
}
