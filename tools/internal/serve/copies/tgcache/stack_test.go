package tgcache_test

import (
	"fmt"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
)

func TestFirstRunOfAStack(t *testing.T) {
	bothWays(t, func(b *bed) {
		b.lock(gitPackage, "", registry.Files{"net/main.tf": gives("locked")})
		b.unit("catalog/net", "git::https://"+gitHost+"/infra/modules.git//net?ref=${values.version}")
		for _, name := range []string{"dev", "prod"} {
			b.write("live/"+name+"/terragrunt.stack.hcl",
				"unit \"net\" {\nsource = \"../../catalog/net\"\npath = \"net\"\nvalues = { version = \"v1\" }\n}\n")
		}
		for generated, line := range []string{
			"run --all --no-stack-generate plan",
			"stack run plan --filter '!./prod | type=stack' --filter './dev/**'", // Terragrunt 1.1 needs the second filter
			"run --all --queue-exclude-dir catalog plan",
		} {
			out := b.sh(0, "terragrunt --working-dir live "+line)
			if found := b.glob("live/*/.terragrunt-stack"); len(found) != generated {
				b.Errorf("%s has generated %q", line, found)
			}
			if generated > 0 {
				b.shows(out, "<locked>", "!not locked")
			}
		}
		b.wasOffline()
	})
}

func TestStoredSourcesOfTheCheckoutCountAsLocked(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.env = append(b.env, "TG_EXPERIMENT=cas")
	block := func(kind, name, source string) string {
		return fmt.Sprintf("%s %q {\npath = %[2]q\nsource = %q\nupdate_source_with_cas = true\n}\n", kind, name, source)
	}
	catalog := registry.Files{
		"modules/app/main.tf":             gives("stored"),
		"units/app/terragrunt.hcl":        "terraform {\nsource = \"../..//modules/app\"\nupdate_source_with_cas = true\n}\n",
		"stacks/env/terragrunt.stack.hcl": block("unit", "app", "../..//units/app") + block("unit", "net", "../..//units/net"),
	}
	for name, text := range catalog {
		b.write("catalog/"+name, text)
	}
	b.unit("catalog/units/net", gitSource)
	b.lock(gitPackage, "", registry.Files{"net/main.tf": gives("locked")})
	b.write("live/terragrunt.stack.hcl", block("stack", "env", "../catalog//stacks/env"))
	locked := func(code int, line string) string { return b.withMirror(code, "--locked", "sh", "-ec", line) }
	const inApp = "cd live/.terragrunt-stack/env/.terragrunt-stack/app; "
	b.shows(locked(0, "terragrunt --working-dir live stack run plan"), "<stored>", "<locked>", "!not locked")
	b.shows(locked(0, inApp+"terragrunt plan"), "<stored>")
	b.wasOffline()

	b.tag("v2", catalog)
	const remote = "git::https://" + gitHost + "/infra/modules.git//"
	b.shows(locked(1, inApp+`"$UNSHIMMED" plan --source '`+remote+"modules/app?ref=v2'"), "not locked", "!<stored>")
	b.write("remote/terragrunt.stack.hcl", block("unit", "app", remote+"units/app?ref=v2"))
	b.shows(locked(1, "terragrunt --working-dir remote stack run plan"), "not locked", "!<stored>")
}

func TestLockingIsAdvisedForAnyTemplate(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.unit("template", gitSource)
	b.tag("v1", registry.Files{"net/main.tf": gives("net"), "template/terragrunt.hcl": "terraform { source = \"" + gitSource + "\" }"})
	b.lock("git::https://"+gitHost+"/other.git", "", registry.Files{"main.tf": ""})
	for dir, template := range map[string]string{"local": "../template", "remote": catalogURL + "//template?ref=v1"} {
		b.write(dir+"/terragrunt.stack.hcl", fmt.Sprintf("unit \"a\" {\npath = \"a\"\nsource = %q\n}\n", template))
		b.shows(b.withMirror(1, "--locked", "terragrunt", "--working-dir", dir, "stack", "run", "plan"), "not locked",
			"bazel run //:providers_lock")
	}
	b.shows(b.withMirror(1, "--locked", "terragrunt", "--working-dir=local/.terragrunt-stack/a", "plan"), "stack generate", "left over")
}

func TestExpandedDependenciesAreFilled(t *testing.T) {
	b := newBed(t)
	files := registry.Files{"net/main.tf": gives("locked")}
	b.lock(gitPackage, "", files)
	b.unit("net0", gitSource)
	b.unit("net1", gitSource)
	b.unit("app", gitSource, "dependency \"net\" {\nexpansion {\ncount = 2\n}\nconfig_path = \"../net${count.index}\"\n}\n")
	b.fill("app")
	b.expect(b.copyOf("net0"), files)
	b.expect(b.copyOf("net1"), files)
}
