package main

import (
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

const includesRoot = "include \"root\" {\n  path   = find_in_parent_folders(\"root.hcl\")\n  expose = true\n}\n"

func registrySource(name, version string) string {
	return "tfr://" + sourceNamed(name) + "?version=" + version
}

func deploys(source string) string { return "terraform {\n  source = \"" + source + "\"\n}\n" }

func unitOf(source string) string { return fmt.Sprintf("terraform {\n  source = %q\n}\n", source) }

func generates(text string) string {
	return "generate \"versions\" {\n  path     = \"versions_override.tf\"\n  contents = <<EOT\n" + text + "EOT\n}\n"
}

func generatesFile(name, ifExists, text string) string {
	return fmt.Sprintf("generate %[1]q {\n  path = %[1]q\n  if_exists = %q\n  contents = <<EOT\n%sEOT\n}\n", name, ifExists, text)
}

func (w *team) unit(dir, source string) { w.write(dir+"/terragrunt.hcl", unitOf(source)) }

// partlyKnownUnit includes a file that only Terragrunt can find, and that may generate more requirements.
func (w *team) partlyKnownUnit(dir, source string) {
	w.write(dir+"/terragrunt.hcl", "include \"root\" {\n  path = get_env(\"ROOT\")\n}\n\n"+unitOf(source))
}

// listRequirements adds a lock target without a pattern, and a module that sync lists there.
func (w *team) listRequirements() {
	w.write("BUILD.bazel", w.read("BUILD.bazel")+"\n"+listedRule)
	w.write("modules/plain/main.tf", "locals {}\n")
}

// expectUnit compares the version of widget that with_mirror finds for a unit whose copy has a constraint.
func (w *team) expectUnit(dir, constraint, want string) {
	w.Helper()
	r := pin.ParseProvider(sourceNamed("widget")+":"+constraint, provider.Terraform)
	if got := w.providerInRun(dir, r); got != want {
		w.Errorf("%s has %q, want %q\n%s", dir, got, want, w.read("providers.json"))
	}
}

// inEachCover runs a test with units under the directive, which sync maintains, and under a pattern.
func inEachCover(t *testing.T, test func(w *team, update func(code int, args ...string) string)) {
	t.Parallel()
	t.Run("directive", func(t *testing.T) {
		w := newTerragruntTeam(t)
		w.listRequirements()
		test(w, w.sync)
	})
	t.Run("pattern", func(t *testing.T) {
		w := newTerragruntTeam(t)
		w.write("BUILD.bazel", patternRule)
		test(w, w.lock)
	})
}

const (
	devStack, prodStack = "live/dev/terragrunt.stack.hcl", "live/prod/terragrunt.stack.hcl"
	devUnit, prodUnit   = "live/dev/.terragrunt-stack/net", "live/prod/.terragrunt-stack/net"
)

// stackBlock returns a unit or stack block whose source is relative to the top of the repository.
func stackBlock(kind, path, source string, lines ...string) string {
	return fmt.Sprintf("%s %q {\nsource = \"${get_repo_root()}/%s\"\npath = %[2]q\n%[4]s\n}\n", kind, path, source, strings.Join(lines, "\n"))
}

// newStackTeam has dev and prod, whose units come from one template and allow any widget.
func newStackTeam(t *testing.T, source string) *team {
	w := newPatternTeam(t)
	w.write("modules/net/main.tf", needs("widget", ">= 1.0"))
	w.write("units/net/terragrunt.hcl", deploys("${get_repo_root()}/modules/"+source))
	for _, file := range []string{devStack, prodStack} {
		w.write(file, stackBlock("unit", "net", "units/net", `values = { name = "net" }`))
	}
	return w
}
