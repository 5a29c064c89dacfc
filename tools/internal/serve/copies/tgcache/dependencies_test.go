package tgcache_test

import (
	"fmt"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
)

func unitBlock(name, more string) string {
	return fmt.Sprintf("unit %[1]q {\nsource = \"../catalog\"\npath = %[1]q\n%s\n}\n", name, more)
}

func TestDependencyOnAStackServesItsUnits(t *testing.T) {
	for _, c := range []struct {
		path, more string
		generated  int
	}{
		{path: "../live", generated: 1},
		{path: "../live/terragrunt.stack.hcl", generated: 1},
		{path: "../live", more: "unit \"other\" {\nsource = get_env(\"A\")\npath = \"other\"\n}\n", generated: 2},
	} {
		b := newBed(t)
		b.lock(gitPackage, "", net("locked"))
		b.write("live/terragrunt.stack.hcl", unitBlock("db", "")+unitBlock("beside", "no_dot_terragrunt_stack = true")+c.more)
		for _, dir := range []string{"catalog", "live/.terragrunt-stack/db", "live/.terragrunt-stack/other", "live/beside", "live/own"} {
			b.unit(dir, gitSource)
		}
		b.unit("app", gitSource, dependsOn(c.path))
		b.fill("app")
		for units, want := range map[string]int{"live/.terragrunt-stack/*": c.generated, "live/beside": 1, "live/own": 0} {
			if found := b.glob(units + copies); len(found) != want {
				t.Errorf("%+v: %s has the copies %q, want %d", c, units, found, want)
			}
		}
	}
}

func TestAutoincludeIsServed(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.env = append(b.env, "TG_EXPERIMENT=cas,stack-dependencies")
	b.lock(gitPackage, "", net("first"))
	b.lock(gitPackage+".1", "", net("second"))
	b.unit("catalog", gitSource)
	b.write("live/terragrunt.stack.hcl", unitBlock("db", "")+unitBlock("app", `autoinclude {
  terraform { source = "`+gitSource+`.1" }
  dependency "db" {
    config_path  = unit.db.path
    mock_outputs = { first = "mock" }
  }
  inputs = { a = dependency.db.outputs.first }
}`))
	b.shows(b.sh(0, "cd live; terragrunt stack generate; cd .terragrunt-stack/app; terragrunt plan"), "<second>", silent)
	b.wasOffline()
}

// The source of db is not locked, and db has no remote_state. So only its outputs would make Terragrunt download that source.
func TestLockedAcceptsADependencyThatOnlySetsTheOrder(t *testing.T) {
	t.Parallel()
	b := newRealBed(t, provider.Terraform)
	b.lock(gitPackage, "", net("locked"))
	b.unit("db", gitSource+".unlocked")
	b.unit("reader", gitSource, dependsOn("../db"))
	b.write("skips.hcl", "dependency \"d\" {\nconfig_path = \"../db\"\nskip_outputs = true\n}\n")
	const skipsOutputs = "include \"skips\" { path = \"../skips.hcl\" }\n"
	const afterDB = "dependencies { paths = [\"../db\"] }\n"
	for _, block := range []string{
		afterDB,
		"dependencies { paths = [\"../reader\"] }\n",
		skipsOutputs,
	} {
		b.unit("app", gitSource, block)
		b.shows(b.withMirror(0, "--locked", "terragrunt", "plan", "--working-dir=app"), "<locked>", silent)
	}
	for _, block := range []string{dependsOn("../db"), dependsOn("../reader"), skipsOutputs + dependsOn("../db")} {
		b.unit("app", gitSource, afterDB, block)
		b.shows(b.withMirror(1, "--locked", "terragrunt", "plan", "--working-dir=app"), tgcache.ErrNotLocked.Error())
	}
	b.wasOffline()
}
