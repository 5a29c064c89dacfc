//go:build unix

package roots

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tests/harness/testtools"
)

// recipes follows the manual's steps for the environments dev and prod of stacks/db.
type recipes struct {
	monorepo
	server *testtools.S3
}

const planChanged = "bazel run //:roots -- plan --changed=HEAD --detailed-exitcode"

const recipeResources = "variable \"env\" {}\nresource \"terraform_data\" \"db\" { input = var.env }\n"

// testRecipes starts with local states. Each recipe continues from the commit of the one before.
func testRecipes(m monorepo) {
	server := testtools.StartS3(m.TB)
	r := recipes{m.withEnv(server.Environ()...), server}
	r.borrow("stacks")
	const alias = "alias(\n    name = %q,\n    actual = \"@rules_tf_mirror//tf:%[1]s\",\n    tags = [\"manual\"],\n)\n"
	r.write("BUILD.bazel", fmt.Sprintf(alias, "sync")+"\n"+fmt.Sprintf(alias, "roots"))
	r.write("stacks/BUILD.bazel", "# tf:environments var_files={env}.tfvars backend_config=path={env}.tfstate\n")
	r.write("stacks/db/main.tf", "terraform {\n  backend \"local\" {}\n}\n"+recipeResources)
	for _, env := range []string{"dev", "prod"} {
		r.write("stacks/db/"+env+".tfvars", `env = "`+env+`"`)
	}
	r.sh(0, syncCommand)
	r.want(0, "roots apply --auto-approve", "db:dev=applied db:prod=applied")
	for _, recipe := range []func(){r.migrateBackend, r.renameEnvironment, r.moveRoot, r.changeAddress} {
		r.commit()
		recipe()
	}
}

// borrow undoes a subtest's commits when it ends, and deletes its directory.
func (m monorepo) borrow(dir string) {
	m.commit()
	start := m.head()
	m.Cleanup(func() { m.sh(0, "git reset -q --hard "+start+"; git clean -qfd; rm -rf .bazel-tf "+dir) })
}

func (m monorepo) head() string {
	commit, _ := m.sh(0, "git rev-parse HEAD")
	return strings.TrimSpace(commit)
}

// deleteRoot deletes a rule with the comment above it.
func (m monorepo) deleteRoot(dir, name string) {
	file, err := build.ParseBuild(dir, []byte(m.read(dir+"/BUILD.bazel")))
	m.must(err)
	m.equal(file.DelRules("tf_root_module", name), 1)
	m.write(dir+"/BUILD.bazel", string(build.Format(file)))
}

// section returns the text from a heading of the manual to the next one.
func (r recipes) section(page, heading string) string {
	_, text, _ := strings.Cut(r.readSource("../../docs", page), "# "+heading+"\n")
	text, _, _ = strings.Cut(text, "\n##")
	return strings.ReplaceAll(text, "acme-state", testtools.S3Bucket)
}

func (r recipes) commands(page, heading string, count int) []string {
	r.Helper()
	commands := regexp.MustCompile(`(?m)^    (bazel|git) .*`).FindAllString(r.section(page, heading), -1)
	r.equal(len(commands), count)
	return commands
}

func (r recipes) directive(page, heading string) string {
	return regexp.MustCompile(`# tf:environments .*\n`).FindString(r.section(page, heading))
}

// follow runs commands, and confirms their prompts.
func (r recipes) follow(commands ...string) {
	r.Helper()
	for _, command := range commands {
		r.sh(0, "echo yes | "+command)
	}
}

func (r recipes) stored(keys ...string) (inputs []string) {
	for _, key := range keys {
		inputs = append(inputs, r.inputs(r.server.Get(r.TB, key)))
	}
	return inputs
}

// migrateBackend goes from local states to S3, and then tries another key in a checkout where no root has run.
func (r recipes) migrateBackend() {
	const page, heading, file = "targets/state.md", "Migrating a backend", "stacks/db/BUILD.bazel"
	commands := r.commands(page, heading, 5)
	r.write("stacks/db/main.tf", s3Block(r.server)+recipeResources)
	r.write(file, r.directive(page, heading)+"\n"+r.read(file))
	r.follow(commands[:4]...)
	r.equal(r.stored("db/dev", "db/prod"), []string{"dev", "prod"})

	r.replace(file, "db/prod", "postgres/prod")
	r.sh(0, "rm -r .bazel-tf stacks/db/*.tfstate")
	r.server.Put(r.TB, "db/prod.tflock", `{"ID": "another run"}`)
	r.refuses("echo yes | " + commands[4])
	r.equal(r.stored("postgres/prod"), []string{""})
	r.server.Delete(r.TB, "db/prod.tflock")
	r.follow(commands[4])
	r.equal(r.stored("db/prod", "postgres/prod", "postgres/dev"), []string{"prod", "prod", ""})

	// The other recipes start from the former keys, under the directive of their own page.
	r.server.Delete(r.TB, "postgres/prod")
	r.replace(file, "postgres/prod", "db/prod")
	r.replace(file, r.directive(page, heading)+"\n", "")
	r.write("stacks/BUILD.bazel", r.directive("targets/moving.md", "Moving, copying and renaming roots"))
	r.sh(0, "rm -r .bazel-tf")
}

// wantUnchanged runs a recipe's final plan, which would also succeed if it selected nothing.
func (r recipes) wantUnchanged(command string, locations map[string]string) {
	r.Helper()
	out, _ := r.sh(0, command+" --json")
	got := map[string]string{}
	result := r.decode(out)
	r.equal(len(result.Deleted), 0) // a root that keeps its state under another label is not deleted
	for _, root := range result.Roots {
		got[root.Label] = strings.TrimPrefix(root.State.Location, testtools.S3Bucket+"/")
	}
	r.equal(got, locations)
}

func (r recipes) renameEnvironment() {
	commands := r.commands("targets/moving.md", "Rename an environment", 2)
	r.deleteRoot("stacks/db", "prod")
	r.follow(commands...)
	r.wantUnchanged(planChanged, map[string]string{"//stacks/db:dev": "db/dev", "//stacks/db:production": "db/prod"})
	r.sh(0, "git reset -q --hard")
}

func (r recipes) moveRoot() {
	commands := r.commands("targets/moving.md", "Move or copy a directory", 3)
	r.follow(commands[:2]...)
	r.wantUnchanged(commands[2], map[string]string{"//stacks/postgres:dev": "db/dev", "//stacks/postgres:prod": "db/prod"})
}

func (r recipes) changeAddress() {
	const file = "stacks/postgres/BUILD.bazel"
	r.write(file, regexp.MustCompile(`.*",  # keep.*\n`).ReplaceAllString(r.read(file), ""))
	r.sh(0, syncCommand)
	migrations := regexp.MustCompile(`(?m)bazel run \S+ -- init -migrate-state.*`).FindAllString(r.refuses(planChanged), -1)
	r.follow(slices.Compact(slices.Sorted(slices.Values(migrations)))...)
	r.wantUnchanged(planChanged, map[string]string{"//stacks/postgres:dev": "postgres/dev", "//stacks/postgres:prod": "postgres/prod"})
	r.equal(r.stored("db/dev", "db/prod", "postgres/dev", "postgres/prod"), []string{"dev", "prod", "dev", "prod"})
}
