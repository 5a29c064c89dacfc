package tgcache_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// lockMain locks the first commit of main, and returns a function that pushes another.
func (b *bed) lockMain(files registry.Files, units map[string]string) (push func(registry.Files)) {
	repository := b.reg.Host(gitHost).Repository("infra/modules")
	commit := repository.Commit(files)
	b.lockCommit(mainPackage, commit, files)
	for dir, hooks := range units {
		b.write(dir+"/terragrunt.hcl", fmt.Sprintf("terraform {\nsource = %q\n%s}\n", catalogURL+"//net?ref=main", hooks))
		recordstest.Write(b, b.path(dir), recordstest.Module(mainPackage, commit))
	}
	return func(files registry.Files) { repository.Commit(files) }
}

func hook(kind, command, script string) string {
	return fmt.Sprintf("%s_hook \"h\" {\ncommands = [%q]\nexecute = [\"sh\", \"-c\", %q]\n}\n", kind, command, script)
}

func TestDownloadOfAMovedBranchPlansTheLockedCommit(t *testing.T) {
	bothWays(t, func(b *bed) {
		const commit = "git add -A; git -c user.name=a -c user.email=a@acme.test commit -qm a"
		b.write("MODULE.bazel", `bazel_dep(name = "rules_tf_mirror")`)
		b.write(".gitignore", ".terra*\n")
		b.run(0, "sh", "-ec", "git init -q; "+commit)
		push := b.lockMain(registry.Files{"net/main.tf": gives("locked"), "net/gone.tf": gives("gone"), "net/data": "1"}, map[string]string{
			"plain": "", "hooked": hook("after", "init-from-module", "true"), "signed": hook("before", "init", "true"),
		})
		b.run(0, "sh", "-ec", commit)
		push(registry.Files{"net/main.tf": gives("moved"), "net/new.tf": gives("added"), "net/data": "2"})
		for line, units := range map[string]int{
			"run --all --filter [HEAD~1...HEAD] -- plan": 3,
			"plan --source-update --working-dir=plain":   1,
			"plan --working-dir=hooked":                  1,
		} {
			output := b.withMirror(0, strings.Fields("--locked terragrunt "+line)...)
			b.shows(output, "!<moved>", "!<added>", "!warning")
			if strings.Count(output, "<locked>") != units || strings.Count(output, "<gone>") != units {
				b.Errorf("%s: want %d plans of the locked commit:\n%s", line, units, output)
			}
		}
		const saved = "terragrunt run --all --filter '[HEAD~1...HEAD] | plain' --out-dir ~/plans -- "
		b.shows(b.locked(0, saved+"plan; "+saved+"apply"), "Apply complete", "!<moved>")
	})
}

// The store has the listings of both commits, and the copy has only files that they share.
func TestFileThatTheBranchHasDeletedIsNotTakenForTheWorkOfAHook(t *testing.T) {
	bothWays(t, func(b *bed) {
		idle := hook("after", "init-from-module", "true")
		push := b.lockMain(registry.Files{"net/main.tf": gives("locked"), "net/gone.tf": gives("gone")},
			map[string]string{"early": idle, "late": idle})
		b.locked(0, "cd early; terragrunt init")
		push(registry.Files{"net/main.tf": gives("locked")})
		b.shows(b.locked(0, "cd late; terragrunt plan"), "<gone>")
	})
}

func TestWorkOfAHookOnAMovedBranchIsNeverUsedSilently(t *testing.T) {
	bothWays(t, func(b *bed) {
		push := b.lockMain(registry.Files{"net/main.tf": gives("locked"), "net/more.tf": ""}, map[string]string{
			"edits":  hook("before", "init", "rm more.tf; echo '# edited' > more.tf"),
			"builds": hook("before", "init", "cat main.tf > built"),
			"once":   hook("after", "init-from-module", "cd .terragrunt-cache/*/*/net; cat main.tf > built"),
		})
		push(registry.Files{"net/main.tf": gives("moved"), "net/more.tf": ""})
		for _, dir := range []string{"edits", "builds"} {
			b.shows(b.sh(1, "cd "+dir+"; terragrunt plan --source-update"), tgcache.ErrRefilled.Error())
		}
		b.shows(b.sh(0, "cd once; terragrunt plan"), "<locked>", tgcache.ErrNotLocked.Error())
	})
}

func TestRefillUnderACommandKeepsWhatTerragruntHasCopied(t *testing.T) {
	bothWays(t, func(b *bed) {
		const lists = `output "files" { value = "<${join(",", fileset(path.module, ".policies/?"))}>" }`
		push := b.lockMain(registry.Files{"net/main.tf": gives("locked") + lists, "net/.terraform.lock.hcl": "# locked\n"},
			map[string]string{"app": `include_in_copy = [".policies", ".policies/*"]` + "\n"})
		b.write("app/.policies/a", "a")
		b.write("app/terragrunt.hcl", fsutil.Load(b.path("app/terragrunt.hcl"))+generates("more.tf", "overwrite", gives("generated"))+keepsState)
		push(registry.Files{"net/main.tf": gives("moved"), "net/.terraform.lock.hcl": "# moved\n"})
		b.shows(b.locked(0, "cd app; terragrunt apply -auto-approve --source-update"), "<locked>", "<generated>", "<.policies/a>")
		b.shows(fsutil.Load(b.copyOf("app")+"/net/.terraform.lock.hcl"), "!moved")
		if !fsutil.Exists(b.path("app/kept.tfstate")) {
			b.Error("the generated backend was not used")
		}
		b.must(os.Remove(b.path("app/.policies/a")))
		b.shows(b.locked(0, "cd app; terragrunt plan"), `-> "<>"`)
	})
}

const keepsState = `remote_state {
  backend  = "local"
  config   = { path = "${get_terragrunt_dir()}/kept.tfstate" }
  generate = { path = "backend.tf", if_exists = "overwrite" }
}
`

func TestCommandStopsIfTerragruntWouldPrepareTheLockedCommitDifferently(t *testing.T) {
	bothWays(t, func(b *bed) {
		push := b.lockMain(registry.Files{"net/main.tf": gives("locked"), "net/gone.tf": gives("gone")},
			map[string]string{"other": "", "skips": "", "removes": ""})
		unit := fsutil.Load(b.path("other/terragrunt.hcl"))
		b.write("other/prod.hcl", unit+keepsState)
		b.write("skips/terragrunt.hcl", unit+generates("new.tf", "skip", gives("generated")))
		const disabled = "{\ndisable = true\nif_disabled = \"remove\""
		b.write("removes/terragrunt.hcl", unit+strings.Replace(generates("gone.tf", "skip", ""), "{", disabled, 1))
		push(registry.Files{"net/main.tf": gives("moved"), "net/new.tf": gives("added")})
		for line, wanted := range map[string]string{
			"cd other; terragrunt apply -auto-approve --config prod.hcl": "<locked>",
			"cd skips; terragrunt plan":                                  "<generated>",
			"cd removes; terragrunt plan":                                "!<gone>",
		} {
			b.shows(b.sh(1, line+" --source-update"), tgcache.ErrRefilled.Error())
			b.shows(b.sh(0, line), wanted, "!<added>")
		}
		if !fsutil.Exists(b.path("other/kept.tfstate")) {
			b.Error("the generated backend was not used")
		}
	})
}
