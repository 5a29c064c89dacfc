//go:build unix

package roots

import (
	"regexp"
	"strings"

	"rules_tf_mirror/tests/testtools"
)

// testMigrationRecipe follows the manual from local states to S3, and then to another key in a checkout where no root has run.
func testMigrationRecipe(m monorepo) {
	server := testtools.StartS3(m.TB)
	m = m.withEnv(server.Environ()...)
	_, section, _ := strings.Cut(m.readSource("../../docs/roots.md"), "## Migrating a backend\n")
	section, _, _ = strings.Cut(section, "\n## ")
	section = strings.ReplaceAll(section, "acme-state", testtools.S3Bucket)
	directive := regexp.MustCompile(`# (tf|gazelle):.*`).FindString(section)
	commands := regexp.MustCompile(`(?m)^    bazel .*`).FindAllString(section, -1)
	m.equal(len(commands), 5)
	stored := func(keys ...string) (inputs []string) {
		for _, key := range keys {
			inputs = append(inputs, m.inputs(server.Get(m.TB, key)))
		}
		return inputs
	}

	m.commit()
	m.Cleanup(func() { m.sh(0, "git reset -q --hard HEAD~; git clean -qfd; rm -rf .bazel-tf stacks") })
	const resources = "variable \"env\" {}\nresource \"terraform_data\" \"db\" { input = var.env }\n"
	m.write("BUILD.bazel", "")
	m.write("stacks/BUILD.bazel", "# tf:environments var_files={env}.tfvars backend_config=path={env}.tfstate\n")
	m.write("stacks/db/main.tf", "terraform {\n  backend \"local\" {}\n}\n"+resources)
	for _, env := range []string{"dev", "prod"} {
		m.write("stacks/db/"+env+".tfvars", `env = "`+env+`"`)
	}
	m.sh(0, syncCommand)
	m.want(0, "roots apply --auto-approve", "db:dev=applied db:prod=applied")
	m.commit()

	m.write("stacks/db/main.tf", s3Block(server)+resources)
	m.write("stacks/db/BUILD.bazel", directive+"\n\n"+m.read("stacks/db/BUILD.bazel"))
	for _, command := range commands[:4] {
		m.sh(0, "echo yes | "+command)
	}
	m.equal(stored("db/dev", "db/prod"), []string{"dev", "prod"})

	m.replace("stacks/db/BUILD.bazel", `db/prod`, "postgres/prod")
	m.sh(0, "rm -r .bazel-tf stacks/db/*.tfstate")
	server.Put(m.TB, "db/prod.tflock", `{"ID": "another run"}`)
	m.refuses("echo yes | " + commands[4])
	m.equal(stored("postgres/prod"), []string{""})
	server.Delete(m.TB, "db/prod.tflock")
	m.sh(0, "echo yes | "+commands[4])
	m.equal(stored("db/prod", "postgres/prod", "postgres/dev"), []string{"prod", "prod", ""})
}
