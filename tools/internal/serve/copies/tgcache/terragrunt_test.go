package tgcache_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/checkout/staleness"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	silent   = "!tfmirror:"
	resource = "resource \"terraform_data\" \"kept\" {}\n"
)

func net(word string) registry.Files { return registry.Files{"net/main.tf": resource + gives(word)} }

func TestEveryKindOfSource(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.OpenTofu)
	want := []string{silent}
	for i, c := range []struct{ source, pkg, version, subdir, file string }{
		{source: gitSource, pkg: gitPackage, file: "net/a.tf"},
		{source: "git::https://git.acme.test/a%20b//?ref=x/y&depth=1", pkg: "git::https://git.acme.test/a%20b?ref=x/y&depth=1", file: "a.tf"},
		{source: "git@git.acme.test:acme/a.git//net/?ref=v1", pkg: "git::ssh://git@git.acme.test/acme/a.git?ref=v1", file: "net/a.tf"},
		{source: "git::git@git.acme.test:acme/b///", pkg: "git::ssh://git@git.acme.test/acme/b", file: "a.tf"},
		{source: "github.com/acme/a//net?ref=v1", pkg: "git::https://github.com/acme/a.git?ref=v1", file: "net/a.tf"},
		{source: "https://gitlab.com/acme/b//.?ref=v1", pkg: "git::https://gitlab.com/acme/b.git?ref=v1", file: "a.tf"},
		{source: "https://files.acme.test/a.zip//net", pkg: "https://files.acme.test/a.zip", file: "net/a.tofu"},
		{source: "tfr:///acme/a/aws?version=1.0.0", pkg: "registry.opentofu.org/acme/a/aws", version: "1.0.0", file: "a.tf"},
		{source: "tfr:///acme/a/aws//.?version=v2.0.0", pkg: "registry.opentofu.org/acme/a/aws", version: "2.0.0", file: "a.tf"},
		{source: "tfr://acme.test/a/b/aws//net?version=1.0.0", pkg: "acme.test/a/b/aws", version: "1.0.0", subdir: "*", file: "b/net/a.tf"},
	} {
		name := fmt.Sprint("unit", i)
		b.unit(name, c.source)
		b.lock(c.pkg, c.version, registry.Files{c.file: gives(name)}).Subdir = c.subdir
		want = append(want, "<"+name+">")
	}
	if b.sh(0, "tofu version; terragrunt --version"); len(b.glob("*"+copies)) > 0 {
		t.Error("a command that runs no unit has made copies")
	}
	b.shows(b.withMirror(0, "terragrunt", "run", "--all", "plan"), want...)
	b.wasOffline()
}

func TestEveryWayToStartTerragrunt(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.lock(gitPackage, "", net("locked"))
	for _, name := range []string{"path", "shell", "flag", "variable", "link", "all/link", "manager"} {
		b.unit(name, gitSource)
	}
	b.unit("attribute", gitSource, "download_dir = \"${get_terragrunt_dir()}/../.downloads\"\n")
	b.must(os.Symlink(b.top, filepath.Join(b.home, "link")))
	b.must(os.Mkdir(filepath.Join(b.home, "manager"), 0o755))
	// As mise does where no version is set, this one runs the first other Terragrunt on PATH.
	testtools.WriteScript(t, filepath.Join(b.home, "manager", "terragrunt"),
		"#!/bin/sh\n[ -z \"$AGAIN\" ] || exit 9\nfor p in $(which -a terragrunt); do [ $p = $0 ] || AGAIN=1 exec $p \"$@\"; done\n")

	b.shows(b.withMirror(0, b.terragrunt, "plan", "--working-dir", "path"), "<locked>", silent)
	b.shows(b.run(0, "sh", "-ec", b.withMirror(0, "--env=sh")+"cd shell; terragrunt plan"), "<locked>", silent)
	for _, script := range []string{
		"terragrunt plan --working-dir flag --download-dir ../../downloads",
		"cd ~/link/variable; TG_DOWNLOAD_DIR=~/downloads terragrunt plan",
		"cd attribute; terragrunt plan",
		"cd ~/link/link; terragrunt plan",
		"cd ~/link/all; terragrunt run --all plan",
	} {
		b.shows(b.sh(0, script), "<locked>", silent)
	}
	b.env = append(b.env, fmt.Sprintf("PATH=%[1]s/manager:%[1]s/bin:%s", b.home, os.Getenv("PATH")))
	b.shows(b.sh(0, "cd manager; terragrunt plan"), "<locked>", silent)
	b.env = append(b.env, "PATH="+b.home)
	b.withMirror(127, "terragrunt", "plan")
	b.wasOffline()
}

func TestLocalStateSurvivesPulls(t *testing.T) {
	t.Parallel()
	for _, tool := range []provider.Tool{provider.Terraform, provider.OpenTofu} {
		t.Run(string(tool), func(t *testing.T) {
			b := newRealBed(t, tool)
			b.unit("app", gitSource)
			b.write("app/shadowed.tf", gives("unit"))
			b.lock(gitPackage, "", registry.Files{"net/main.tf": resource, "net/first.tf": gives("first"), "net/shadowed.tf": ""})
			oldShell := b.withMirror(0, "--env=sh")
			const apply = "cd app; terragrunt apply -auto-approve >&2; terragrunt output > ../outputs"
			b.shows(b.sh(0, apply), "1 added", "<first>", "<unit>", silent)

			b.unit("app", gitSource+".1")
			b.must(os.Remove(b.path("app/shadowed.tf")))
			b.lock(gitPackage+".1", "", registry.Files{
				"net/main.tf": resource, "net/shadowed.tf": gives("second"), "net/terraform.tfstate": `{"version": 4}`,
			})
			b.shows(b.run(1, "sh", "-ec", oldShell+apply), staleness.ErrStale.Error())
			b.shows(b.sh(0, apply), "0 added, 0 changed, 0 destroyed")
			b.shows(fsutil.Load(b.path("outputs")), "<second>", "!<first>", "!<unit>")

			oldShell = b.withMirror(0, "--env=sh")
			b.lock(gitPackage+".1", "", net("third")) // as after the upgrade of a branch
			b.shows(b.sh(0, "cd app; terragrunt plan"), "<third>", "!to add")
			b.shows(b.run(0, "sh", "-ec", oldShell+"cd app; terragrunt run --no-auto-init -- state list"), "terraform_data.kept")
			b.expect(b.copyOf("app"), net("third"))
			b.wasOffline()
		})
	}
}

func TestNoDownloadOverALocalState(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	const source, pkg = "tfr://acme.test/a/b/aws//net?version=", "acme.test/a/b/aws"
	b.unit("app", source+"1.0.0")
	b.lock(pkg, "1.0.0", net("first"))
	oldShell := b.withMirror(0, "--env=sh")
	b.sh(0, "cd app; terragrunt apply -auto-approve")

	atRisk := tgcache.ErrStateAtRisk.Error()
	b.unit("app", source+"2.0.0")
	b.shows(b.sh(1, "cd app; terragrunt plan"), atRisk, "//:providers_lock")
	b.lock(pkg, "2.0.0", net("second"))
	for _, command := range []string{"refresh", "apply -var a=b", "--tf-path terraform plan"} {
		b.shows(b.run(1, "sh", "-ec", oldShell+"cd app; terragrunt "+command), staleness.ErrStale.Error())
	}
	for _, command := range []string{"output", "state list", "apply tfplan", "run --all output"} {
		b.shows(b.run(1, "sh", "-ec", oldShell+"cd app; terragrunt "+command), atRisk, staleness.ErrStale.Error())
	}
	b.shows(b.sh(0, "cd app; terragrunt plan"), "<second>", "!to add")
	b.wasOffline()
}

func TestUpgradeKeepsTheFilesOfAHook(t *testing.T) {
	bothWays(t, func(b *bed) {
		first := registry.Files{"net/main.tf": "", "net/gone.tf": gives("gone")}
		b.lock(gitPackage, "", first)
		b.tag("v1", first)
		b.write("hooked.tf", resource)
		b.write("app/terragrunt.hcl",
			strings.Replace(hookedUnit, `"cp", "../hooked.tf", "."`, `"sh", "-c", "cp ../hooked.tf .terragrunt-cache/*/*/net"`, 1))
		b.shows(b.sh(0, "cd app; terragrunt apply -auto-approve"), "1 added", tgcache.ErrNotLocked.Error())

		b.lock(gitPackage, "", registry.Files{"net/main.tf": gives("second")})
		b.shows(b.sh(0, "cd app; terragrunt plan"), "<second>", "!to destroy", tgcache.ErrNotLocked.Error())
		b.expect(b.copyOf("app"), registry.Files{"net/hooked.tf": resource, "net/gone.tf": ""})
	})
}

func TestEditsOfAHookAreNeverUndone(t *testing.T) {
	bothWays(t, func(b *bed) {
		files := registry.Files{"net/main.tf": gives("locked")}
		b.lock(gitPackage, "", files)
		b.tag("v1", files)
		b.write("hooked.tf", resource)
		const copyCommand = `"cp", "../hooked.tf", "."`
		const editCommand = `"sh", "-c", "cp -f ../hooked.tf .terragrunt-cache/*/*/net/main.tf"`
		b.write("app/terragrunt.hcl", strings.Replace(hookedUnit, copyCommand, editCommand, 1))
		b.shows(b.sh(0, "cd app; terragrunt plan"), "1 to add", tgcache.ErrNotLocked.Error())
		b.lock(gitPackage, "", registry.Files{"net/main.tf": gives("locked"), "net/upgrade.tf": gives("upgrade")})
		for range 2 {
			b.shows(b.sh(1, "cd app; terragrunt plan"), tgcache.ErrHookEdits.Error())
		}
		b.expect(b.copyOf("app"), registry.Files{"net/main.tf": resource})

		asAdvised := strings.NewReplacer("after_hook", "before_hook", "init-from-module", "init",
			copyCommand, `"cp", "-f", "${get_terragrunt_dir()}/../hooked.tf", "main.tf"`)
		b.write("app/terragrunt.hcl", asAdvised.Replace(hookedUnit))
		b.shows(b.sh(0, "cd app; terragrunt plan"), "1 to add", "<upgrade>")

		b.tag("v1", registry.Files{"net/main.tf": gives("moved"), "net/new.tf": gives("added")})
		b.write("new/terragrunt.hcl", hookedUnit)
		b.shows(b.sh(0, "cd new; terragrunt plan"), "<locked>", "!<added>", "1 to add")
	})
}

func TestDataFilesOfAnotherCommitAreSetAside(t *testing.T) {
	bothWays(t, func(b *bed) {
		const lists = `output "files" { value = fileset(path.module, "data/*") }`
		b.lock(gitPackage, "", registry.Files{"net/main.tf": lists, "net/data/locked": ""})
		b.tag("v1", registry.Files{"net/main.tf": lists, "net/data/locked": "", "net/data/unreviewed": "moved"})
		b.unit("app", gitSource)
		b.shows(b.run(0, b.terragrunt, "plan", "--working-dir=app", "--tf-path="+b.program), `"data/unreviewed"`)
		b.write(b.copyOf("app")+"/net/key.pem", "key")
		b.shows(b.sh(0, "cd app; terragrunt plan"), `"data/locked"`, `!"data/unreviewed"`)
		b.expect(b.copyOf("app"), registry.Files{"net/key.pem": "key", replaced + "/net/data/unreviewed": "moved"})

		b.shows(b.sh(0, "cd app; terragrunt plan --source-update"), `"data/locked"`, `!"data/unreviewed"`)
	})
}

func TestUnavailableSourceFailsOnlyItsUnit(t *testing.T) {
	bothWays(t, func(b *bed) {
		b.unit("dev", gitSource)
		b.unit("prod", gitSource)
		b.lock(gitPackage, "", net("locked"))
		b.fill("prod")
		b.write(b.copyOf("prod")+"/net/.terraform/terraform.tfstate", `{"version": 3}`) // which only names a backend
		b.unit("prod", gitSource+".1")
		b.lock(gitPackage+".1", "", net("prod")).SHA256 = strings.Repeat("0", 64)
		b.shows(b.sh(0, "terragrunt run --all --filter 'source=**v1' plan"), "<locked>", "warning: prod")
		b.wasOffline()

		state := b.copyOf("prod") + "/net/terraform.tfstate"
		b.write(state, "state")
		b.shows(b.sh(1, "terragrunt run --all plan"), tgcache.ErrStateAtRisk.Error())
		b.must(os.Remove(state))
		b.tag("v1.1", net("moved"))
		b.shows(b.sh(1, "terragrunt run --all plan"), "<locked>", "!<moved>")
	})
}

func TestOutputsOfADependency(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	const state = `remote_state {
  backend  = "local"
  generate = { path = "backend.tf", if_exists = "overwrite" }
  config   = { path = "${get_terragrunt_dir()}/.state" }
}
`
	b.unit("db", gitSource, state)
	b.unit("app", gitSource, state, dependsOn("../db"), "inputs = { a = dependency.d.outputs.first }\n")
	lock := func(word string) {
		b.lock(gitPackage, "", registry.Files{"net/main.tf": gives(word), "net/backend.tf": "terraform {\n  backend \"http\" {}\n}\n"})
	}
	lock("first")
	b.sh(0, "cd db; terragrunt apply -auto-approve")
	lock("second")
	b.shows(b.sh(0, "cd app; terragrunt plan"), "<second>", "!warning")
	b.shows(b.sh(0, "rm -r db/.terragrunt-cache; cd app; terragrunt plan"), "<second>", silent) // in a temporary directory
	b.wasOffline()
}

// Terragrunt 0.85 has one more: it downloads a module with only *.tofu files on every run.
func TestTerragruntsOwnDownloads(t *testing.T) {
	bothWays(t, func(b *bed) {
		b.lock(gitPackage, "", net("locked"))
		b.tag("v1", net("locked"))
		b.unit("app", gitSource, generates("more.tf", "overwrite", gives("generated")))
		b.shows(b.sh(0, "cd app; $UNSHIMMED apply -auto-approve"), "<locked>", "<generated>", silent)

		b.write("hooked.tf", gives("hooked"))
		b.write("hooked/terragrunt.hcl", hookedUnit)
		b.shows(b.sh(0, "cd hooked; terragrunt plan"), "<locked>", "<hooked>", silent)

		notLocked := tgcache.ErrNotLocked.Error()
		b.tag("v1.1", registry.Files{"net/main.tf": resource, "net/trial.tf": gives("trial")})
		b.write("local/net/main.tf", gives("local"))
		b.shows(b.sh(0, "cd app; terragrunt plan --source '"+gitSource+".1'"), "<trial>", notLocked)
		b.shows(b.sh(0, "cd app; terragrunt plan --source ../local//net"), "<local>", notLocked)
		b.sh(0, "cd app; terragrunt plan -detailed-exitcode")

		b.tag("v1", net("moved"))
		b.unit("new", gitSource)
		b.shows(b.sh(0, "cd new; $UNSHIMMED plan"), "<locked>", "!<moved>")
		b.shows(b.sh(0, "cd new; $UNSHIMMED plan"), "<locked>", silent)
		b.shows(b.sh(0, "cd new; terragrunt plan --source-update"), "<locked>", "!<moved>")

		b.unit("new", gitSource+".1")
		b.shows(b.sh(0, "cd new; terragrunt plan"), "<trial>", notLocked, "//:providers_lock")
	})
}

// The unit has no provider, so Terragrunt runs init before every command.
func TestSavedPlanOutlivesAPull(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.unit("app", gitSource)
	lock := func(word string) {
		b.lock(gitPackage+".1", "", net(word))
		b.lock(gitPackage, "", registry.Files{"net/main.tf": gives(word) + fmt.Sprintf("module \"m\" { source = %q }\n", gitSource+".1")})
	}
	lock("first")
	b.sh(0, "cd app; terragrunt plan -out=tfplan")
	lock("second")
	b.shows(b.sh(0, "cd app; terragrunt state pull; terragrunt show tfplan"), "<first>", silent)
	b.shows(b.sh(0, "cd app; COMP_LINE='terragrunt app' terragrunt terragrunt app terragrunt"), "apply") // as Bash calls it for the Tab key
	b.expect(b.copyOf("app")+"/net/.terraform/modules/m", net("first"))
	for _, start := range []string{"terragrunt", "$UNSHIMMED"} {
		b.shows(b.sh(1, "cd app; "+start+" run --no-auto-init -- apply tfplan"), tgcache.ErrPlanOutdated.Error())
	}
	lock("first")
	b.shows(b.sh(0, "cd app; terragrunt apply tfplan"), "1 added", silent)
	b.wasOffline()
}

func TestLockedRunsNoOtherSource(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.lock(gitPackage, "", net("locked"))
	b.tag("v1.1", net("trial"))
	b.unit("app", gitSource)
	b.unit("trial", gitSource+".1")
	shell := b.withMirror(0, "--env=sh", "--locked")
	notLocked := tgcache.ErrNotLocked.Error()
	b.shows(b.run(1, "sh", "-ec", shell+"cd trial; terragrunt plan"), notLocked)
	b.wasOffline()
	b.shows(b.run(1, "sh", "-ec", shell+"terragrunt run --all plan"), "<locked>", "!<trial>", notLocked)
	b.run(0, "sh", "-ec", shell+"cd trial; terragrunt state pull")

	b.lock(gitPackage, "", net("pulled"))
	b.shows(b.run(1, "sh", "-ec", shell+"cd trial; terragrunt run --no-auto-init -- apply tfplan"), notLocked)
}

func TestUnitOfAnotherRepositoryKeepsItsSource(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.lock(gitPackage, "", net("ours"))
	b.tag("v1", net("theirs"))
	b.unit(b.home+"/other", gitSource)
	b.shows(b.sh(0, "cd ../other; terragrunt plan"), "<theirs>", "!<ours>")
}

// fetchingBazel stands for a Bazel that can fetch one repository, once.
const fetchingBazel = `#!/bin/sh
mv "$HOME/unfetched" "$HOME/external/used"
`

func TestOnDemand(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.isOnDemand = true
	b.unit("live/a", gitSource)
	b.unit("live/b", gitSource)
	b.unit("other", gitSource+".1")
	pkg := b.lock(gitPackage, "", net("locked"))
	type object = map[string]any
	b.must(fsutil.SaveJSON(b.home+"/execroot/index.json", object{"deferred": object{"modules": []object{
		{"source": gitPackage, "package": pkg, "repository": "used"}, {"source": gitPackage + ".1", "repository": "unused"},
	}}}))
	b.must(fsutil.SaveJSON(b.home+"/unfetched/package.json", object{"archive": "../../" + pkg.SHA256, "package": pkg}))
	b.must(os.Mkdir(b.home+"/external", 0o755))
	testtools.WriteScript(t, b.home+"/bazel", fetchingBazel)
	b.env = append(b.env, "BAZEL="+b.home+"/bazel")
	if output := b.sh(0, "cd live; terragrunt run --all plan"); strings.Count(output, "<locked>") != 2 {
		t.Errorf("want two plans:\n%s", output)
	}
	b.wasOffline()
}

// A script decrypts a variable file for the plan, and deletes it again.
func TestDeletedFileOfAUnitIsNotSetAside(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.lock(gitPackage, "", net("locked"))
	b.unit("app", gitSource, generates("more.tf", "overwrite", gives("generated")))
	b.write("app/more.tf.bak", "")
	b.write("app/secret.auto.tfvars", "# secret")
	b.shows(b.sh(0, "cd app; terragrunt plan -out=tfplan; rm secret.auto.tfvars; terragrunt apply tfplan"), silent)
	b.expect(b.copyOf("app"), registry.Files{"net/secret.auto.tfvars": "", replaced + "/net/secret.auto.tfvars": ""})

	b.write("app/secret.auto.tfvars", "# secret")
	b.lock(gitPackage+".1", "", net("pulled"))
	b.sh(0, "cd app; terragrunt validate; rm secret.auto.tfvars")
	b.unit("app", gitSource+".1", generates("more.tf", "overwrite", gives("generated")))
	b.fill("app")
	b.expect(b.copyOf("app"), registry.Files{"net/secret.auto.tfvars": "", replaced + "/net/secret.auto.tfvars": ""})
	b.sh(0, "cd app; terragrunt validate")

	b.unit("app", gitSource+".1") // Terragrunt deletes no generated file
	b.fill("app")
	b.expect(b.copyOf("app"), registry.Files{"net/more.tf": ""})
}

// No stamp names the files that plain Terragrunt has copied.
func TestFileDeletedBeforeTheFirstFillIsGone(t *testing.T) {
	bothWays(t, func(b *bed) {
		files := registry.Files{"net/main.tf": `output "users" { value = fileset(path.module, "users/*") }`}
		b.lock(gitPackage, "", files)
		b.tag("v1", files)
		b.unit("app", gitSource)
		b.write("app/users/stays", "")
		b.write("app/users/left", "")
		b.run(0, b.terragrunt, "init", "--working-dir=app", "--tf-path="+b.program)
		b.must(os.Remove(b.path("app/users/left")))
		b.shows(b.sh(0, "cd app; terragrunt plan"), "users/stays", "!users/left", silent)
	})
}

func stateIn(name string) string {
	return `remote_state {
  backend  = "local"
  generate = { path = "backend.tf", if_exists = "overwrite" }
  config   = { path = "${get_terragrunt_dir()}/` + name + `" }
}
`
}

// Terragrunt copies that state into its cache, with the unit's other files.
func TestStateBesideTheUnitIsNotAtRisk(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.lock(gitPackage, "", net("locked"))
	b.unit("app", gitSource, stateIn("terraform.tfstate"))
	b.sh(0, "cd app; terragrunt apply -auto-approve; terragrunt plan")
	b.tag("v1.1", net("trial"))
	b.unit("app", gitSource+".1", stateIn("terraform.tfstate"))
	b.shows(b.sh(0, "cd app; terragrunt plan"), "<trial>", "!to add", tgcache.ErrNotLocked.Error())
}

// Terragrunt reads the outputs of a dependency from its state, so a team needs no access to that source.
func TestUnavailableSourceOfADependency(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.lock(gitPackage, "", net("locked"))
	b.lock(gitPackage+".1", "", net("private")).SHA256 = strings.Repeat("0", 64)
	b.unit("app", gitSource, dependsOn("../db"), "inputs = { a = dependency.d.outputs.a }\n")
	b.unit("db", gitSource+".1", stateIn(".state"))
	b.write("db/.state", `{"version": 4, "serial": 1, "lineage": "a", "outputs": {"a": {"value": "a", "type": "string"}}}`)
	b.shows(b.sh(0, "cd app; terragrunt plan"), "<locked>", "warning: db")
	b.shows(b.sh(1, "cd db; terragrunt plan"), "cannot serve")
	b.unit("above", gitSource, dependsOn("./db"))
	b.unit("above/db", gitSource+".1", stateIn("../../db/.state"))
	b.shows(b.sh(0, "cd above; terragrunt plan"), "<locked>", "warning: above/db")

	b.unit("db", gitSource+".unlocked", stateIn(".state"))
	b.shows(b.withMirror(0, "--locked", "terragrunt", "plan", "--working-dir=app"), "<locked>", silent)

	b.unit("db", gitSource+".1") // Terragrunt now needs the source
	b.shows(b.withMirror(1, "--locked", "terragrunt", "plan", "--working-dir=app"), "cannot serve")
	b.wasOffline()
}

// Terragrunt destroys the unit in a worktree of the base, whose lock still has the unit.
func TestGitFilterAppliesTheDeletionOfAUnit(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	commit := func() {
		b.run(0, "sh", "-ec", "git init -q; git add -A; git -c user.name=a -c user.email=a@acme.test commit -qm a")
	}
	state := filepath.Join(b.home, "gone.tfstate")
	b.tag("v1", net("locked"))
	b.lock(gitPackage, "", net("locked"))
	b.write("MODULE.bazel", `bazel_dep(name = "rules_tf_mirror")`)
	b.write(".gitignore", ".terra*\n")
	b.unit("gone", gitSource, strings.Replace(stateIn(state), "${get_terragrunt_dir()}/", "", 1))
	commit()
	b.sh(0, "cd gone; terragrunt apply -auto-approve")
	created := fsutil.Load(state)
	b.must(os.RemoveAll(b.path("gone")))
	commit()

	const apply = "terragrunt run --all --filter [HEAD~1...HEAD] --filter-allow-destroy -- apply"
	b.shows(b.withMirror(0, strings.Fields("--locked "+apply)...), "1 destroyed", silent)

	b.write(state, created)
	b.mirror.Modules = nil
	b.lock(gitPackage+".1", "", net("other"))
	b.shows(b.withMirror(1, strings.Fields("--locked "+apply)...), "destroy it before you run", "!--env=sh", "!destroyed")
	b.shows(b.withMirror(0, strings.Fields(apply)...), "1 destroyed", "differ from the versions that it had")
	b.shows(fsutil.Load(state), "lineage", "!terraform_data")
}
