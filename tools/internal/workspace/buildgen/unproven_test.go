package buildgen

import (
	"fmt"
	"strings"
	"testing"
)

// syncAsking syncs twice, and expects one error with some words each time.
func (c *checkout) syncAsking(words ...string) {
	c.Helper()
	for range 2 {
		if c.sync(); len(c.last.Errors) != 1 {
			c.Fatalf("errors: %q", c.last.Errors)
		}
		c.mentions(c.last.Errors[0], words...)
	}
}

func TestSimilarDirectoryDoesNotTakeAState(t *testing.T) {
	template := inBucket + managing("it")
	for name, add := range map[string]func(*checkout){
		"other values": func(c *checkout) { c.write(files{"billing/main.tf": template, "billing/prod.tfvars": "size = 1\n"}) },
		"other code": func(c *checkout) {
			c.write(files{"billing/main.tf": template + "locals {}\n", "billing/prod.tfvars": "size = 3\n"})
		},
		"copy": func(c *checkout) { c.copy("users", "billing") },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCheckout(t, files{
				"BUILD.bazel":    directive + byPath,
				"orders/main.tf": template, "orders/prod.tfvars": "size = 3\n", "users/main.tf": template, "users/prod.tfvars": "size = 2\n",
			})
			c.sync()
			c.commit()
			c.remove("orders")
			add(c)
			const kept, abandoned = `"key": "orders/prod",  # keep: in backend_config`, `abandoned_states = ["b/orders/prod"],`
			c.syncAsking("b/orders/prod", "b/billing/prod", kept, abandoned)
			c.roots("billing", "backend_config", "prod key billing/prod")

			asked := c.read("billing/BUILD.bazel")
			c.replace("billing/BUILD.bazel", `name = "prod",`, `name = "prod", `+abandoned)
			c.syncLeaving("")
			c.write(files{"billing/BUILD.bazel": strings.Replace(asked, `"key": "billing/prod"`, "\n"+kept+"\n", 1)})
			c.syncLeaving("")
			c.roots("billing", "backend_config", "prod key orders/prod")
		})
	}
}

func TestUnprovenMoveOutlastsItsCommit(t *testing.T) {
	c := deployed(t, byPath, inBucket, "db")
	c.move("db", "pg")
	c.remove("pg/BUILD.bazel")
	c.write(files{"pg/prod.tfvars": "size = 4\n"})
	c.syncAsking("b/db/prod")
	c.commit()
	c.syncAsking("b/db/prod")
	c.replace("pg/BUILD.bazel", `{"key": "pg/prod"},`, `{"key": "db/prod"},  # keep`)
	c.syncLeaving("b/pg/prod>//pg:prod")
	c.mentions(c.read("pg/BUILD.bazel"), "!b/db/prod")
}

func TestSplitEnvironment(t *testing.T) {
	c := deployed(t, byPath, inBucket, "db")
	c.move("db/prod.tfvars", "db/eu.tfvars")
	c.write(files{"db/us.tfvars": c.read("db/eu.tfvars")})
	c.remove("db/BUILD.bazel")
	c.syncAsking("db/eu.tfvars and db/us.tfvars", "b/db/prod")
	c.roots("db", "backend_config", "eu key db/eu", "us key db/us")
	c.replace("db/BUILD.bazel", `{"key": "db/us"},`, `{"key": "db/prod"},  # keep`)
	c.syncLeaving("")
}

func TestRootsOfOneModuleWithOneState(t *testing.T) {
	rule := func(name, attributes string) string {
		return fmt.Sprintf("tf_root_module(name = %q, module = \"//app\", backend_config = {\"key\": \"prod\"}, %s)\n", name, attributes)
	}
	const values = `var_files = ["v.tfvars"]`
	for name, c := range map[string]struct {
		files    files
		isShared bool
	}{
		"edited copy":     {files{"qa/BUILD.bazel": loadRules + rule("tf", values), "qa/v.tfvars": `name = "qa"`}, true},
		"values in env":   {files{"qa/BUILD.bazel": loadRules + rule("tf", `env = {"TF_VAR_name": "qa"}`)}, true},
		"computed values": {files{"qa/BUILD.bazel": loadRules + rule("tf", `tfvars_deps = {"name": ":n"}`)}, true},
		"equal values":    {files{"qa/BUILD.bazel": loadRules + rule("tf", `tfvars = {"name": "prod"}`)}, false},
		"copied rule":     {files{"prod/BUILD.bazel": loadRules + rule("tf", values) + rule("qa", `env = {"A": "b"}`)}, true},
		"other env":       {files{"prod/BUILD.bazel": loadRules + rule("tf", values) + rule("ro", values+`, env = {"TF_VAR_role": "ro"}`)}, false},
	} {
		w := newCheckout(t, files{
			"app/main.tf": inBucket + managing("it"), "prod/BUILD.bazel": loadRules + rule("tf", values), "prod/v.tfvars": `name = "prod"`,
		})
		w.write(c.files)
		if findings := w.sync(); strings.Contains(findings, "b/prod") != c.isShared {
			t.Errorf("%s: %s", name, findings)
		}
	}
}

func TestCopiedLocalState(t *testing.T) {
	state := func(lineage, id string) string {
		const format = `{"lineage": %q, "resources": [{"mode": "managed", "type": "a", "instances": [{"attributes": {"id": %q}}]}]}`
		return fmt.Sprintf(format, lineage, id)
	}
	for _, file := range []string{"terraform.tfstate", "terraform.tfstate.d/dev/terraform.tfstate"} {
		c := newCheckout(t, files{"db/main.tf": onDisk, "db/" + file: state("one", "x")})
		c.sync()
		c.copy("db", "cache")
		c.mentions(c.sync(), "cache/"+file, "db/"+file)
		for _, own := range []string{state("one", "the other half"), state("two", "x")} {
			c.write(files{"cache/" + file: own})
			c.mentions(c.sync(), "!"+file)
		}
	}
}
