package tgcache_test

import (
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/serve/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/tgcache"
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
