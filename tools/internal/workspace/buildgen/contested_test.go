package buildgen

import (
	"fmt"
	"strings"
	"testing"
)

// layouts give a root a value that depends on its directory.
var layouts = map[string]struct{ directive, backend, attribute, format string }{
	"whole address":         {"backend_config=key={path}/{env}", inBucket, "backend_config", "prod key %s/prod"},
	"bucket from the shell": {"backend_config=key={path}/{env}", partial, "backend_config", "prod key %s/prod"},
	"URL with a query": {
		"backend_config=address=http://h/?key={path}/{env}", "terraform {\n  backend \"http\" {}\n}\n", "backend_config",
		"prod address http://h/?key=%s/prod",
	},
	"local state": {"backend_config=path={env}.tfstate tfvars=name={path}", onDisk, "tfvars", "prod name %s"},
}

// In each history, two roots fit the entry of db, and the user knows which one has its resources.
func TestContestedEntry(t *testing.T) {
	for name, history := range map[string]struct {
		original, copy string
		change         func(*checkout)
	}{
		"copy and move": {"svc", "eu/db", func(c *checkout) {
			c.copy("db", "eu/db")
			c.move("db", "svc")
		}},
		"copy and move in a commit": {"svc", "cache", func(c *checkout) {
			c.copy("db", "cache")
			c.move("db", "svc")
			c.commit()
		}},
		"copy beside an original without its rule": {"db", "cache", func(c *checkout) {
			c.copy("db", "cache")
			c.remove("db/BUILD.bazel")
		}},
	} {
		for layoutName, layout := range layouts {
			t.Run(name+"/"+layoutName, func(t *testing.T) {
				c := deployed(t, "var_files={env}.tfvars "+layout.directive+"\n", layout.backend, "db")
				history.change(c)
				c.syncAsking("--moved=//db:prod=//"+history.original+":prod", "//"+history.copy+":prod")
				if claims := c.inventory().Find("//db:prod").ClaimedBy; len(claims) != 2 {
					t.Errorf("claimed by %q", claims)
				}
				if c.sync("//db=//" + history.original); len(c.last.Errors) > 0 {
					t.Errorf("errors: %q", c.last.Errors)
				}
				c.roots(history.original, layout.attribute, fmt.Sprintf(layout.format, "db"))
				c.roots(history.copy, layout.attribute, fmt.Sprintf(layout.format, history.copy))
				c.mentions(c.read("tf_inventory.json"), "!claimed_by", "!key=db/prod\"}", "!http://h")
			})
		}
	}
}

func TestEditDecidesAContest(t *testing.T) {
	for name, layout := range layouts {
		t.Run(name, func(t *testing.T) {
			c := deployed(t, "var_files={env}.tfvars "+layout.directive+"\n", layout.backend, "db")
			c.copy("db", "a")
			c.move("db", "z")
			c.syncAsking("//a:prod", "//z:prod")
			c.remove("a/BUILD.bazel")
			if c.sync(); len(c.last.Errors) > 0 {
				t.Errorf("errors: %q", c.last.Errors)
			}
			c.roots("z", layout.attribute, fmt.Sprintf(layout.format, "db"))
			c.roots("a", layout.attribute, fmt.Sprintf(layout.format, "a"))
		})
	}
}

// The directive gives the new root the very key that the moved one keeps.
func TestNewRootAtTheFirstPathOfAMovedOne(t *testing.T) {
	for _, backend := range []string{inBucket, partial} {
		for _, isSynced := range []bool{false, true} {
			c := deployed(t, byPath, backend, "db")
			c.move("db", "svc")
			if isSynced {
				c.sync()
			}
			c.write(files{"db/main.tf": backend + managing("other"), "db/prod.tfvars": ""})
			c.syncAsking("//svc:prod", "//db:prod")
			if !isSynced {
				c.sync("//db=//svc")
				c.syncAsking("//svc:prod", "//db:prod")
			}
			c.roots("db", "")
			c.write(files{"db/BUILD.bazel": directive + "var_files={env}.tfvars backend_config=key=db2/{env}\n" + c.read("db/BUILD.bazel")})
			c.syncLeaving()
			c.roots("svc", "backend_config", "prod key db/prod")
			c.roots("db", "backend_config", "prod key db2/prod")
		}
	}
}

func TestNamesakesInTwoBuckets(t *testing.T) {
	c := deployed(t, "var_files={env}.tfvars backend_config=key={dir}/{env}\n", inBucket, "eu/db")
	c.write(files{"us/db/main.tf": strings.Replace(inBucket, `"b"`, `"us"`, 1) + managing("db"), "us/db/prod.tfvars": ""})
	c.sync()
	c.move("eu/db", "eu/pg")
	c.move("us/db", "us/pg")
	c.syncLeaving()
	c.remove("eu/pg/BUILD.bazel")
	c.syncLeaving()
	c.roots("eu/pg", "backend_config", "prod key db/prod")
}

func TestEqualKeysInBucketsFromTheShell(t *testing.T) {
	c := deployed(t, "var_files={env}.tfvars backend_config=key={dir}/{env}\n", partial, "accounts/eu/db", "accounts/us/db")
	c.move("accounts", "live")
	c.syncLeaving()
	c.move("live/eu/db", "live/eu/pg")
	c.syncAsking("//live/eu/db:prod=//live/eu/pg:prod") // it may as well be a copy of live/us/db
	c.sync("live/eu/db=live/eu/pg")
	c.remove("live/eu/pg/BUILD.bazel")
	c.syncLeaving()
	c.roots("live/eu/pg", "backend_config", "prod key db/prod")

	c.write(files{"ap/db/main.tf": partial + managing("db"), "ap/db/prod.tfvars": ""})
	c.syncAsking("//ap/db:prod", "//live/eu/pg:prod")
	c.replace("live/eu/pg/BUILD.bazel", "# keep: set before the move to //live/eu/pg:prod", "# keep")
	c.syncLeaving()
	c.roots("live/eu/pg", "backend_config", "prod key db/prod")
}

func TestQuestionOfAnEarlierRelease(t *testing.T) {
	c := deployed(t, byPath, inBucket, "pg")
	const question = `# Sync fails until a root has the state "b/db/prod" again, or abandoned_states names it.` + "\n"
	c.replace("pg/BUILD.bazel", "# Environment", question+"# Environment")
	c.syncAsking("b/db/prod")
	c.replace("pg/BUILD.bazel", `{"key": "pg/prod"},`, `{"key": "db/prod"},  # keep`)
	c.syncLeaving("b/pg/prod to //pg:prod")
	c.mentions(c.read("pg/BUILD.bazel"), "!b/db/prod")
}
