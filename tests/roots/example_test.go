//go:build unix

package roots

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

const exampleDir = "../../e2e/example"

var updateExample = flag.Bool("update", false, "write the files that sync generates to e2e/example")

// The example works as its README says, its workflows deploy it, and the manual shows what it prints.
func TestExample(t *testing.T) {
	t.Parallel()
	m := newExample(t)
	checkGenerated(m)
	m.commit()
	checkReadme(m)
	m.run("guides", testGuides)
	m.run("workflows", testWorkflows)
}

// newExample returns an installed copy of the example. Only the sources of the binaries and the provider differ.
func newExample(t *testing.T) monorepo {
	providers := testtools.Providers(t)
	m := newMonorepo(t, workspace.ShortLived())
	m.publishAs(m.reg.Host("registry.terraform.io").Provider("hashicorp/random").Version("3.9.0", []string{platform}), providers, "random")
	m.must(os.Mkdir(m.top+"/disk", 0o755), os.Symlink("disk", m.top+"/output"))
	settings := strings.Replace(m.read(".bazelrc"), m.top+"/cache", m.top+"/.cache/bazel-downloads", 1)
	_, binaries, _ := strings.Cut(m.read("MODULE.bazel"), "tf.local(")
	for _, name := range m.filesOf(exampleDir) {
		m.write(name, m.readSource(exampleDir, name))
	}
	source, err := filepath.Abs("../..")
	m.must(err, os.Chmod(m.Path("checks/no_provisioners.sh"), 0o755))
	_, err = m.Install(t.Context(), source)
	m.must(err)
	for _, name := range []string{".bazelrc", ".gitignore", "BUILD.bazel"} { // the example has what tools/install writes
		m.equal(m.read(name), m.readSource(exampleDir, name))
	}
	m.write(".bazelrc", m.read(".bazelrc")+settings)
	m.write("MODULE.bazel", m.read("MODULE.bazel")+"tf.local("+binaries+
		fmt.Sprintf("tf.download(platforms = [%q], signers = {\"hashicorp/random\": [%q]})\n", platform, m.reg.DefaultKey().Fingerprint()))
	return m
}

// filesOf lists an example, without what a run in its own directory has written.
func (m monorepo) filesOf(dir string) (names []string) {
	leftover := regexp.MustCompile(`^\.?bazel-|^plans$|^\.terraform|\.tfstate|^MODULE\.bazel\.lock$`)
	m.must(fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case leftover.MatchString(entry.Name()) && entry.IsDir():
			return fs.SkipDir
		case !leftover.MatchString(entry.Name()) && !entry.IsDir():
			names = append(names, name)
		}
		return nil
	}))
	return names
}

func (m monorepo) readSource(elements ...string) string {
	text, err := os.ReadFile(filepath.Join(elements...))
	m.must(err)
	return string(text)
}

// checkGenerated has sync write the committed files again from nothing.
func checkGenerated(m monorepo) {
	generated := []string{
		"providers.json", "tf_inventory.json", "modules/name/BUILD.bazel", "stacks/app/BUILD.bazel", "stacks/db/BUILD.bazel",
		"locked.tfversions", "stacks/app/locked.tfversions", "stacks/db/locked.tfversions",
	}
	report, _ := m.sh(0, "rm -f "+strings.Join(generated, " ")+"; bazel run @rules_tf_mirror//tf:sync")
	for _, name := range append(generated, "BUILD.bazel") {
		if *updateExample {
			m.must(os.WriteFile(filepath.Join(exampleDir, name), []byte(m.read(name)), 0o644))
		}
		m.equal(m.read(name), m.readSource(exampleDir, name))
	}
	m.shows("docs/targets/adopt.md", report)
}

// checkReadme runs the commands of the example's README, and looks for their output in the manual.
func checkReadme(m monorepo) {
	commands := regexp.MustCompile(`(?m)^    bazel .*`).FindAllString(m.read("README.md"), -1)
	m.equal(len(commands), 5)
	sync, test, apply, plan, destroy := commands[0], commands[1], commands[2], commands[3], commands[4]

	m.sh(0, sync+"; git diff --exit-code")
	results, _ := m.sh(0, test)
	passed := regexp.MustCompile(`(?m)^//modules/name(:\S+) +PASSED`).FindAllStringSubmatch(results, -1)
	m.equal(len(passed), 4)
	for _, match := range passed {
		m.shows("docs/targets/tests.md", "| `"+match[1]+"` |")
		m.shows("docs/targets/adopt.md", match[0])
	}
	m.shows("docs/targets/adopt.md", regexp.MustCompile(`Executed .*`).FindString(results))
	m.write("stacks/db/script.tf", provisioner("true"))
	results, _ = m.sh(3, "bazel test //stacks/db:db.no_provisioners")
	m.equal(strings.Contains(results, "script.tf:2:"), true)
	m.sh(0, "rm stacks/db/script.tf")

	// The output base is behind a symbolic link, which must not restart the server.
	const serverPID = "cat ../output/server/server.pid.txt"
	before, _ := m.sh(0, serverPID)
	_, log := m.sh(0, apply)
	m.equal(strings.Contains(log, "Error:"), false)
	for line := range strings.Lines(m.block("docs/targets/many-roots.md", "log")) {
		m.equal(strings.Contains(log, line), true)
	}
	after, _ := m.sh(0, serverPID)
	m.equal(after, before)

	m.replace("stacks/db/prod.tfvars", "east", "west")
	m.shows("docs/targets/many-roots.md", strings.TrimPrefix(m.atTerminal("NO_COLOR=1 "+plan), "\n"))
	beginning, _, _ := strings.Cut(m.read("plans/summary.md"), "\n### Order")
	m.shows("docs/targets/summaries.md", quoted(withoutRandomParts(beginning)))
	checkJSON(m)
	graph, _ := m.sh(0, "bazel run "+target+" -- graph")
	m.equal(graph, m.block("docs/targets/many-roots.md", "mermaid"))
	list, _ := m.sh(0, "bazel run "+target+" -- list --changed=HEAD")
	m.shows("docs/targets/many-roots.md", strings.ReplaceAll(list, "\t", "  "))

	_, log = m.sh(0, "bazel run //stacks/db:prod -- plan")
	m.shows("docs/targets/plan-and-apply.md", regexp.MustCompile(`State: .*`).FindString(log))

	m.sh(0, destroy)
	m.sh(1, "grep terraform_data stacks/*/*.tfstate")
	m.sh(0, "git checkout stacks; rm -r plans")
}

func quoted(markdown string) (quote string) {
	for line := range strings.Lines(markdown) {
		quote += strings.TrimSpace("> "+line) + "\n"
	}
	return quote
}

// withoutRandomParts gives the example's resources the IDs and names that the manual shows.
func withoutRandomParts(text string) string {
	text = regexp.MustCompile(`[0-9a-f-]{36}`).ReplaceAllString(text, "cc903999-f0a1-2c65-46e4-baaa46365e97")
	return regexp.MustCompile(`-prod-[0-9a-f]{4}`).ReplaceAllString(text, "-prod-3f9a")
}

// atTerminal returns the standard output of a script, in a terminal of 80 columns.
func (m monorepo) atTerminal(script string) string {
	terminal, shown := testtools.OpenTerminal(m.TB, 80)
	cmd := m.command(script)
	cmd.Stdout = terminal
	cmd.Stderr = m.Output()
	m.must(cmd.Run())
	return shown()
}

// shows checks that a page has a text.
func (m monorepo) shows(page, text string) {
	m.Helper()
	if strings.TrimSpace(text) == "" || !strings.Contains(m.readSource("../..", page), text) {
		m.Errorf("%s does not show:\n%s", page, text)
	}
}
