//go:build unix

package roots

import (
	"encoding/json"
	"os/exec"
	"regexp"
	"strings"

	"rules_tf_mirror/tests/harness/isolate"
)

const (
	syncCommand = "bazel run @rules_tf_mirror//tf:sync"
	lockCommand = "bazel run //:providers_lock"
)

// testGuides follows the cases with which the guides open. Each starts from the committed example.
func testGuides(m monorepo) {
	for _, check := range []func(monorepo){checkMigrating, checkPrivate, checkUpgrade, checkBots} {
		check(m)
		m.sh(0, "git reset -q --hard")
	}
}

// block returns the first code block in a language of a page.
func (m monorepo) block(page, language string) string {
	m.Helper()
	_, rest, found := strings.Cut(m.readSource("../..", page), "```"+language+"\n")
	m.equal(found, true)
	text, _, _ := strings.Cut(rest, "```")
	return text
}

// checkJSON compares the saved summary, cut to its first root, with the one that the manual shows.
func checkJSON(m monorepo) {
	var shown, saved map[string]any
	withoutComments := regexp.MustCompile(` // .*`).ReplaceAllString(m.block("docs/targets/json.md", "jsonc"), "")
	m.must(json.Unmarshal([]byte(withoutComments), &shown))
	m.must(json.Unmarshal([]byte(m.read("plans/summary.json")), &saved))
	saved["roots"] = saved["roots"].([]any)[:1]
	delete(saved["roots"].([]any)[0].(map[string]any), "diff") // the page shows a plan without --diff
	m.equal(shown, saved)
}

// checkMigrating converts the old side of the page's diff with its commands, and expects the new side.
func checkMigrating(m monorepo) {
	const page, file = "docs/targets/from-rules-tf.md", "stacks/db/BUILD.bazel"
	side := func(dropped string) string {
		return regexp.MustCompile(`(?m)^`+dropped+`.*\n|^.`).ReplaceAllString(m.block(page, "diff"), "")
	}
	build := exec.Command("go", "build", "-o", m.top+"/bin", "github.com/bazelbuild/buildtools/buildozer")
	build.Env = isolate.UserEnviron()
	if out, err := build.CombinedOutput(); err != nil {
		m.Fatalf("go build: %v\n%s", err, out)
	}
	_, roots, _ := strings.Cut(m.read(file), "\n)\n")
	m.write(file, side(`\+`))
	for _, command := range regexp.MustCompile(`(?ms)^    buildozer .*?[^\\]$`).FindAllString(m.readSource("../..", page), -1) {
		m.sh(0, strings.ReplaceAll(command, "//...:", "//stacks/db:")+" || [ $? = 3 ]") // 3: nothing to change
	}
	m.sh(0, syncCommand)
	m.equal(m.read(file), side("-")+roots)
}

func checkPrivate(m monorepo) {
	const page = "docs/guides/private-sources.md"
	m.reg.Host("registry.acme.dev").RequireToken(secret).Provider("acme/widget").Version("1.4.0", []string{platform})
	_, added, _ := strings.Cut(m.block(page, "diff"), "\n+")
	m.replace("modules/name/main.tf", "required_providers {\n", "required_providers {\n"+added)
	_, log := m.sh(3, syncCommand)
	m.equal(strings.Contains(log, "TF_TOKEN_registry_acme_dev"), true)
	export := regexp.MustCompile(`export TF_TOKEN\w+=`).FindString(m.readSource("../..", page))
	m.sh(0, export+secret+"; "+syncCommand)
	m.sh(0, "grep registry.acme.dev/acme/widget:1.4.0 stacks/db/BUILD.bazel")
	m.sh(1, "git grep "+secret)
}

// checkUpgrade moves the app's dev root to a new release, and then its prod root.
func checkUpgrade(m monorepo) {
	m.reg.Host("registry.terraform.io").Provider("hashicorp/random").Version("3.10.0", []string{platform})
	upgraded := func() string {
		labels, _ := m.sh(0, `bazel query 'kind(tf_root_module, attr(providers, random:3.10.0, //...))'`)
		return strings.Join(strings.Fields(labels), " ")
	}
	m.sh(0, lockCommand+" -- --outdated | grep 3.10.0; git diff --exit-code")
	out, _ := m.sh(0, lockCommand+" -- --upgrade --root=//stacks/app:dev")
	m.equal(upgraded(), "//stacks/app:dev")
	change := regexp.MustCompile(`//stacks/app:dev: .*`).FindString(out)
	// The page is one release behind.
	m.shows("docs/targets/root-versions.md", strings.NewReplacer("3.9.0", "3.7.2", "3.10.0", "3.9.0").Replace(change))
	m.sh(0, lockCommand+" -- --upgrade=hashicorp/random:3.10.0 --root=//stacks/app:prod")
	m.equal(upgraded(), "//stacks/app:dev //stacks/app:prod")
}

// checkBots edits a constraint as a bot does.
func checkBots(m monorepo) {
	m.reg.Host("registry.terraform.io").Provider("hashicorp/random").Version("4.0.0", []string{platform})
	m.replace("modules/name/main.tf", "~> 3.6", "~> 4.0")
	m.sh(1, syncCommand+" -- --check")
	m.sh(0, syncCommand+"; "+syncCommand+" -- --check; "+lockCommand+" -- --check --base HEAD --forbid-downgrade")
	m.sh(0, "grep hashicorp/random:4.0.0 stacks/db/BUILD.bazel")
}
