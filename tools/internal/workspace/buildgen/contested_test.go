package buildgen

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/git"
)

// resetRule follows sync's advice for a copy or a new root.
func (c *checkout) resetRule(pkg string) {
	attribute := regexp.MustCompile(`(?s)    (backend_config|tfvars) = {.*?},\n`)
	c.write(files{pkg + "/BUILD.bazel": attribute.ReplaceAllString(c.read(pkg+"/BUILD.bazel"), "")})
}

// In each history, the root at svc has had the key db/prod first, and sync cannot tell that from the files.
func TestContestedAddress(t *testing.T) {
	moveAndCommit := func(c *checkout, from, to string) {
		c.move(from, to)
		c.sync()
		c.commit()
	}
	for name, history := range map[string]struct {
		newcomer string
		change   func(*checkout)
	}{
		"copy with the name of its moved original": {"eu/db", func(c *checkout) {
			c.copy("db", "eu/db")
			c.write(files{"eu/db/prod.tfvars": "size = 1\n"})
			c.move("db", "svc")
		}},
		"two copies in a commit": {"cache", func(c *checkout) {
			c.copy("db", "cache")
			c.move("db", "svc")
			c.commit()
		}},
		"new files in the commit of a second move": {"pg", func(c *checkout) {
			moveAndCommit(c, "db", "pg")
			c.move("pg", "svc")
			c.sync()
			c.write(files{"pg/main.tf": c.read("svc/main.tf"), "pg/prod.tfvars": "size = 1\n"})
			c.commit()
		}},
		"copy beside an edited original without its rule": {"cache", func(c *checkout) {
			moveAndCommit(c, "db", "svc")
			c.copy("svc", "cache")
			c.remove("svc/BUILD.bazel")
			c.write(files{"svc/main.tf": c.read("svc/main.tf") + "locals {}\n"})
			c.commit()
		}},
	} {
		for layout, backend := range map[string]string{"whole address": inBucket, "bucket from the shell": partial} {
			t.Run(name+"/"+layout, func(t *testing.T) {
				c := deployed(t, byPath, backend, "db")
				history.change(c)
				c.syncAsking("//svc:prod", "//"+history.newcomer+":prod")
				c.resetRule(history.newcomer)
				if c.sync(); len(c.last.Errors) > 0 {
					t.Errorf("errors: %q", c.last.Errors)
				}
				c.roots("svc", "backend_config", "prod key db/prod")
				c.roots(history.newcomer, "backend_config", "prod key "+history.newcomer+"/prod")
			})
		}
	}
}

// withoutAddress has the layouts in which no comparison of addresses shows that two roots have kept the same values.
var withoutAddress = []struct{ directive, backend, attribute, format string }{
	{"backend_config=address=http://h/?key={path}/{env}", "terraform {\n  backend \"http\" {}\n}\n", "backend_config",
		"prod address http://h/?key=%s/prod"},
	{"backend_config=path={env}.tfstate tfvars=name={dir}", onDisk, "tfvars", "prod name %s"},
}

func TestCopyOfAMovedRootWithoutAddress(t *testing.T) {
	for _, layout := range withoutAddress {
		c := deployed(t, "var_files={env}.tfvars "+layout.directive+"\n", layout.backend, "db")
		c.copy("db", "eu/db")
		c.move("db", "svc")
		c.syncAsking("//svc:prod", "//eu/db:prod")
		c.move("eu/db", "cache")
		c.write(files{"cache/prod.tfvars": "size = 1\n"})
		c.syncAsking("//svc:prod", "//cache:prod")
		c.resetRule("cache")
		c.syncLeaving("")
		c.roots("svc", layout.attribute, fmt.Sprintf(layout.format, "db"))
		c.roots("cache", layout.attribute, fmt.Sprintf(layout.format, "cache"))
	}
}

func TestUneditedCopyOfAMovedRootWithoutAddress(t *testing.T) {
	for _, layout := range withoutAddress {
		c := deployed(t, "var_files={env}.tfvars "+layout.directive+"\n", layout.backend, "db")
		c.copy("db", "a")
		c.move("db", "z")
		c.syncAsking("//a:prod", "//z:prod")
		c.remove("a")
		c.syncLeaving("")
		c.copy("z", "db2") // which Git takes for the moved one
		c.sync()
		c.roots("z", layout.attribute, fmt.Sprintf(layout.format, "db"))
		c.roots("db2", layout.attribute, fmt.Sprintf(layout.format, "db2"))
	}
}

func TestRootsWithEqualValuesThatAreNoCopies(t *testing.T) {
	layout := withoutAddress[1]
	c := deployed(t, "var_files={env}.tfvars "+layout.directive+"\n", layout.backend, "db")
	c.copy("db", "a")
	c.move("db", "z")
	c.syncAsking("//a:prod", "//z:prod")
	for _, pkg := range []string{"a", "z"} {
		c.replace(pkg+"/BUILD.bazel", `{"name": "db"},`, `{"name": "db"},  # keep`)
	}
	if c.sync(); len(c.last.Errors) > 0 {
		t.Errorf("errors: %q", c.last.Errors)
	}
	c.roots("a", "tfvars", "prod name db")
	c.roots("z", "tfvars", "prod name db")
}

func TestRuleIsRecalledBesideANamesakeInAnotherBucket(t *testing.T) {
	c := deployed(t, "var_files={env}.tfvars backend_config=key={dir}/{env}\n", inBucket, "eu/db")
	c.write(files{"us/db/main.tf": strings.Replace(inBucket, `"b"`, `"us"`, 1) + managing("db"), "us/db/prod.tfvars": ""})
	c.sync()
	c.commit()
	c.move("eu/db", "eu/pg")
	c.move("us/db", "us/pg")
	c.syncLeaving("")
	c.commit()
	c.remove("eu/pg/BUILD.bazel")
	c.write(files{"eu/pg/main.tf": inBucket + managing("other")})
	c.commit()
	c.syncLeaving("")
	c.roots("eu/pg", "backend_config", "prod key db/prod")
}

// The directive gives the copy the very key that the original keeps.
func TestCopyWithTheNameAndTheKeyOfItsMovedOriginal(t *testing.T) {
	c := deployed(t, "var_files={env}.tfvars backend_config=key={dir}/{env}\n", inBucket, "db")
	c.copy("db", "eu/db")
	c.move("db", "svc")
	c.syncAsking("//svc:prod", "//eu/db:prod")
	c.resetRule("eu/db")
	c.syncAsking("//svc:prod", "//eu/db:prod")
	c.replace("eu/db/BUILD.bazel", `name = "prod",`, `name = "prod",`+"\n"+`backend_config = {"key": "eu/db/prod"},  # keep`)
	c.syncLeaving("")
	c.roots("svc", "backend_config", "prod key db/prod")
}

func TestOtherModuleInTheCommitOfASecondMove(t *testing.T) {
	for _, layout := range withoutAddress {
		c := deployed(t, "var_files={env}.tfvars "+layout.directive+"\n", layout.backend, "db")
		c.move("db", "pg")
		c.sync()
		c.commit()
		c.move("pg", "svc")
		c.sync()
		c.write(files{"pg/main.tf": layout.backend + managing("other"), "pg/prod.tfvars": ""})
		c.commit()
		c.syncLeaving("")
		c.roots("svc", layout.attribute, fmt.Sprintf(layout.format, "db"))
		c.roots("pg", layout.attribute, fmt.Sprintf(layout.format, "pg"))
	}
}

func TestNewRootAtTheFirstPathOfAMovedOne(t *testing.T) {
	for _, backend := range []string{inBucket, partial} {
		c := deployed(t, byPath, backend, "db")
		c.move("db", "svc")
		c.sync()
		c.commit()
		c.write(files{"db/main.tf": backend + managing("other"), "db/prod.tfvars": ""})
		c.syncAsking("//svc:prod", "//db:prod")
		c.replace("db/BUILD.bazel", `{"key": "db/prod"},`, `{"key": "db2/prod"},  # keep`)
		c.syncLeaving("")
	}
}

func TestEqualKeysInBucketsFromTheShell(t *testing.T) {
	c := deployed(t, "var_files={env}.tfvars backend_config=key={dir}/{env}\n", partial, "eu/db", "us/db")
	c.move("eu/db", "eu/pg")
	c.syncLeaving("")
	c.commit()
	c.syncLeaving("")
	c.remove("eu/pg/BUILD.bazel")
	c.syncLeaving("")
	c.roots("eu/pg", "backend_config", "prod key db/prod")
	c.move(".git", "../archived.git")
	c.syncLeaving("")
	c.move("../archived.git", ".git")

	c.write(files{"ap/db/main.tf": partial + managing("db"), "ap/db/prod.tfvars": ""})
	c.syncAsking("//ap/db:prod", "//eu/pg:prod")
	c.replace("eu/pg/BUILD.bazel", "# keep: set before the move to //eu/pg:prod", "# keep")
	c.syncLeaving("")
	c.roots("eu/pg", "backend_config", "prod key db/prod")
}

func TestShallowCloneNamesTheRulesThatItCannotRecall(t *testing.T) {
	c := deployed(t, byPath, inBucket, "db", "app")
	c.move("db", "pg")
	c.sync()
	c.commit()
	c.remove("pg/BUILD.bazel")
	c.commit()
	top, err := filepath.EvalSymlinks(t.TempDir())
	check(t, err)
	clone := &checkout{T: t, dir: filepath.Join(top, "clone")}
	_, err = git.Runner{Dir: c.dir}.Run(t.Context(), "clone", "--depth=1", "--no-local", ".", clone.dir)
	check(t, err)
	clone.write(files{"new/main.tf": inBucket + managing("new"), "new/prod.tfvars": "", "app/dev.tfvars": ""})
	clone.sync()
	clone.mentions(strings.Join(clone.last.Warnings, "\n"), "//pg:prod", "!//new:prod", "!//app:dev")
}
