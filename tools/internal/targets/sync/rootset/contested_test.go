package rootset_test

import (
	"fmt"
	"strings"
	"testing"

	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

// layouts give a root a value that depends on its directory.
var layouts = map[string]struct{ directive, backend, attribute, format string }{
	"whole address":         {"backend_config=key={path}/{env}", InBucket, "backend_config", "prod key %s/prod"},
	"bucket from the shell": {"backend_config=key={path}/{env}", Partial, "backend_config", "prod key %s/prod"},
	"URL with a query": {
		"backend_config=address=http://h/?key={path}/{env}", "terraform {\n  backend \"http\" {}\n}\n", "backend_config",
		"prod address http://h/?key=%s/prod",
	},
	"local state": {"backend_config=path={env}.tfstate tfvars=name={path}", OnDisk, "tfvars", "prod name %s"},
}

// In each history, two roots fit the entry of db, and the user knows which one has its resources.
func TestContestedEntry(t *testing.T) {
	for name, history := range map[string]struct {
		original, copy string
		change         func(*Checkout)
	}{
		"copy and move": {"svc", "eu/db", func(c *Checkout) {
			c.Copy("db", "eu/db")
			c.Move("db", "svc")
		}},
		"copy and move in a commit": {"svc", "cache", func(c *Checkout) {
			c.Copy("db", "cache")
			c.Move("db", "svc")
			c.Commit()
		}},
		"copy beside an original without its rule": {"db", "cache", func(c *Checkout) {
			c.Copy("db", "cache")
			c.Remove("db/BUILD.bazel")
		}},
	} {
		for layoutName, layout := range layouts {
			t.Run(name+"/"+layoutName, func(t *testing.T) {
				c := Deployed(t, "var_files={env}.tfvars "+layout.directive+"\n", layout.backend, "db")
				history.change(c)
				c.SyncAsking("--moved=//db:prod=//"+history.original+":prod", "//"+history.copy+":prod")
				if claims := c.Inventory().Find("//db:prod").ClaimedBy; len(claims) != 2 {
					t.Errorf("claimed by %q", claims)
				}
				if c.Sync("//db=//" + history.original); len(c.Last.Errors) > 0 {
					t.Errorf("errors: %q", c.Last.Errors)
				}
				c.Roots(history.original, layout.attribute, fmt.Sprintf(layout.format, "db"))
				c.Roots(history.copy, layout.attribute, fmt.Sprintf(layout.format, history.copy))
				c.Mentions(c.Read("tf_inventory.json"), "!claimed_by", "!key=db/prod\"}", "!http://h")
			})
		}
	}
}

func TestEditDecidesAContest(t *testing.T) {
	for name, layout := range layouts {
		t.Run(name, func(t *testing.T) {
			c := Deployed(t, "var_files={env}.tfvars "+layout.directive+"\n", layout.backend, "db")
			c.Copy("db", "a")
			c.Move("db", "z")
			c.SyncAsking("//a:prod", "//z:prod")
			c.Remove("a/BUILD.bazel")
			if c.Sync(); len(c.Last.Errors) > 0 {
				t.Errorf("errors: %q", c.Last.Errors)
			}
			c.Roots("z", layout.attribute, fmt.Sprintf(layout.format, "db"))
			c.Roots("a", layout.attribute, fmt.Sprintf(layout.format, "a"))
		})
	}
}

// The directive gives the new root the very key that the moved one keeps.
func TestNewRootAtTheFirstPathOfAMovedOne(t *testing.T) {
	for _, backend := range []string{InBucket, Partial} {
		for _, isSynced := range []bool{false, true} {
			c := Deployed(t, ByPath, backend, "db")
			c.Move("db", "svc")
			if isSynced {
				c.Sync()
			}
			c.Write(Files{"db/main.tf": backend + Managing("other"), "db/prod.tfvars": ""})
			c.SyncAsking("//svc:prod", "//db:prod")
			if !isSynced {
				c.Sync("//db=//svc")
				c.SyncAsking("//svc:prod", "//db:prod")
			}
			c.Roots("db", "")
			c.Write(Files{"db/BUILD.bazel": Directive + "var_files={env}.tfvars backend_config=key=db2/{env}\n" + c.Read("db/BUILD.bazel")})
			c.SyncLeaving()
			c.Roots("svc", "backend_config", "prod key db/prod")
			c.Roots("db", "backend_config", "prod key db2/prod")
		}
	}
}

func TestNamesakesInTwoBuckets(t *testing.T) {
	c := Deployed(t, "var_files={env}.tfvars backend_config=key={dir}/{env}\n", InBucket, "eu/db")
	c.Write(Files{"us/db/main.tf": strings.Replace(InBucket, `"b"`, `"us"`, 1) + Managing("db"), "us/db/prod.tfvars": ""})
	c.Sync()
	c.Move("eu/db", "eu/pg")
	c.Move("us/db", "us/pg")
	c.SyncLeaving()
	c.Remove("eu/pg/BUILD.bazel")
	c.SyncLeaving()
	c.Roots("eu/pg", "backend_config", "prod key db/prod")
}

func TestEqualKeysInBucketsFromTheShell(t *testing.T) {
	c := Deployed(t, "var_files={env}.tfvars backend_config=key={dir}/{env}\n", Partial, "accounts/eu/db", "accounts/us/db")
	c.Move("accounts", "live")
	c.SyncLeaving()
	c.Move("live/eu/db", "live/eu/pg")
	c.SyncAsking("//live/eu/db:prod=//live/eu/pg:prod") // it may as well be a copy of live/us/db
	c.Sync("live/eu/db=live/eu/pg")
	c.Remove("live/eu/pg/BUILD.bazel")
	c.SyncLeaving()
	c.Roots("live/eu/pg", "backend_config", "prod key db/prod")

	c.Write(Files{"ap/db/main.tf": Partial + Managing("db"), "ap/db/prod.tfvars": ""})
	c.SyncAsking("//ap/db:prod", "//live/eu/pg:prod")
	c.Replace("live/eu/pg/BUILD.bazel", "# keep: set before the move to //live/eu/pg:prod", "# keep")
	c.SyncLeaving()
	c.Roots("live/eu/pg", "backend_config", "prod key db/prod")
}

func TestQuestionOfAnEarlierRelease(t *testing.T) {
	c := Deployed(t, ByPath, InBucket, "pg")
	const question = `# Sync fails until a root has the state "b/db/prod" again, or abandoned_states names it.` + "\n"
	c.Replace("pg/BUILD.bazel", "# Environment", question+"# Environment")
	c.SyncAsking("b/db/prod")
	c.Replace("pg/BUILD.bazel", `{"key": "pg/prod"},`, `{"key": "db/prod"},  # keep`)
	c.SyncLeaving("b/pg/prod to //pg:prod")
	c.Mentions(c.Read("pg/BUILD.bazel"), "!b/db/prod")
}
