package buildgen

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/git"
)

const (
	inBucket = "terraform {\n  backend \"s3\" { bucket = \"b\" }\n}\n"
	onDisk   = "terraform {\n  backend \"local\" {}\n}\n"
	byPath   = "var_files={env}.tfvars backend_config=key={path}/{env}\n"
)

// deployed returns a committed workspace whose modules have the environment prod.
func deployed(t *testing.T, value, backend string, modules ...string) *checkout {
	c := newCheckout(t, files{"BUILD.bazel": directive + value, ".gitignore": "*.tfstate\n"})
	for _, dir := range modules {
		c.write(files{dir + "/main.tf": backend + managing(filepath.Base(dir)), dir + "/prod.tfvars": "size = 3\n"})
	}
	c.sync()
	c.commit()
	return c
}

func managing(name string) string {
	return fmt.Sprintf("variable \"name\" {}\nresource \"terraform_data\" %q {}\n", name)
}

func (c *checkout) commit() {
	c.Helper()
	runner := git.Runner{Dir: c.dir, Flags: []string{"-c", "user.name=a", "-c", "user.email=a"}}
	runner.Env = []string{"GIT_CONFIG_GLOBAL=" + os.DevNull}
	for _, command := range []string{"add -A", "commit -m a"} {
		_, err := runner.Run(c.Context(), strings.Fields(command)...)
		check(c.T, err)
	}
}

func (c *checkout) move(from, to string) {
	check(c.T, os.MkdirAll(filepath.Dir(filepath.Join(c.dir, to)), 0o755))
	check(c.T, os.Rename(filepath.Join(c.dir, from), filepath.Join(c.dir, to)))
}

func (c *checkout) copy(from, to string) {
	check(c.T, os.CopyFS(filepath.Join(c.dir, to), os.DirFS(filepath.Join(c.dir, from))))
}

func (c *checkout) remove(name string) { check(c.T, os.RemoveAll(filepath.Join(c.dir, name))) }

// syncLeaving syncs, and compares the states that have lost their root, as "LOCATION" or "LOCATION>SUCCESSOR".
func (c *checkout) syncLeaving(want string) {
	c.Helper()
	findings := c.sync()
	var got []string
	for _, orphan := range c.last.Orphans {
		got = append(got, strings.TrimSuffix(orphan.State.Location+">"+orphan.Successor, ">"))
		c.mentions(findings, orphan.State.Location)
	}
	if strings.Join(got, " ") != want || len(c.last.Errors) > 0 {
		c.Errorf("orphans: got %q, want %q; findings:\n%s", got, want, findings)
	}
}

func TestMovedDirectoryKeepsItsAddress(t *testing.T) {
	for name, afterMove := range map[string]func(*checkout){
		"plain":             func(*checkout) {},
		"committed first":   (*checkout).commit,
		"rewritten":         func(c *checkout) { c.write(files{"data/pg/main.tf": inBucket + managing("other")}) },
		"no BUILD file":     func(c *checkout) { c.remove("data/pg/BUILD.bazel") },
		"BUILD regenerated": func(c *checkout) { c.sync(); c.commit(); c.remove("data/pg/BUILD.bazel") },
		"BUILD deleted in a commit": func(c *checkout) {
			c.sync()
			c.commit()
			c.remove("data/pg/BUILD.bazel")
			c.commit()
		},
		"BUILD deleted in a commit, and an edit": func(c *checkout) {
			c.sync()
			c.commit()
			c.remove("data/pg/BUILD.bazel")
			c.write(files{"data/pg/main.tf": inBucket + managing("other")})
			c.commit()
		},
		"moved again after BUILD was deleted in a commit": func(c *checkout) {
			c.move("data/pg", "x")
			c.sync()
			c.commit()
			c.remove("x/BUILD.bazel")
			c.commit()
			c.move("x", "data/pg")
		},
		"BUILD deleted in a commit before the move": func(c *checkout) {
			c.move("data/pg", "db")
			c.remove("db/BUILD.bazel")
			c.commit()
			c.move("db", "data/pg")
		},
		"moved twice": func(c *checkout) { c.move("data/pg", "x"); c.sync(); c.commit(); c.move("x", "data/pg") },
		"earlier comment": func(c *checkout) {
			c.sync()
			earlier := strings.ReplaceAll(c.read("data/pg/BUILD.bazel"), "set before the move to //data/pg:prod", "//data/pg:prod has moved")
			c.write(files{"data/pg/BUILD.bazel": earlier})
		},
		"CRLF": func(c *checkout) {
			c.sync()
			c.write(files{"data/pg/BUILD.bazel": crlf(c.read("data/pg/BUILD.bazel"))})
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := deployed(t, "workspace={dir}-{env} tfvars=name={dir} "+byPath, inBucket, "db")
			c.move("db", "data/pg")
			afterMove(c)
			c.syncLeaving("")
			c.roots("data/pg", "backend_config workspace tfvars", "prod key db/prod db-prod name db")

			c.copy("data/pg", "cache")
			c.syncLeaving("")
			c.roots("cache", "backend_config workspace tfvars", "prod key cache/prod cache-prod name cache")
			c.roots("data/pg", "backend_config", "prod key db/prod")
		})
	}
}

func crlf(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") }

func TestMovedRootFollowsTheDirectiveOnRequest(t *testing.T) {
	c := deployed(t, byPath, inBucket, "db")
	c.move("db", "pg")
	c.syncLeaving("")
	c.replace("pg/BUILD.bazel", `"key": "db/prod",  # keep: set before the move to //pg:prod`, "")
	c.syncLeaving("b/db/prod>//pg:prod")
	c.roots("pg", "backend_config", "prod key pg/prod")
	c.replace("pg/BUILD.bazel", `name = "prod",`, `name = "prod", abandoned_states = ["b/db/prod"],`)
	c.syncLeaving("")
}

func TestSwappedDirectoriesKeepTheirAddresses(t *testing.T) {
	for _, isCommitted := range []bool{false, true} {
		c := deployed(t, byPath, inBucket, "a", "b")
		c.move("a", "c")
		c.move("b", "a")
		c.move("c", "b")
		if isCommitted {
			c.commit()
		}
		c.syncLeaving("")
		c.roots("a", "backend_config", "prod key b/prod")
		c.roots("b", "backend_config", "prod key a/prod")
	}
}

func TestMovedParentKeepsAddresses(t *testing.T) {
	c := deployed(t, byPath, inBucket, "eu/db", "eu/app", "us/db")
	c.move("eu", "regions/europe")
	c.syncLeaving("")
	c.roots("regions/europe/db", "backend_config", "prod key eu/db/prod")
	c.roots("regions/europe/app", "backend_config", "prod key eu/app/prod")
}

func TestMovedRootKeepsFilesOfItsFormerParent(t *testing.T) {
	for _, isCommitted := range []bool{false, true} {
		c := newCheckout(t, files{
			"BUILD.bazel":    directive + "var_files=../common.tfvars? var_files={env}.tfvars backend_files=../state.hcl\n",
			"eu/BUILD.bazel": "", "eu/state.hcl": `bucket = "eu"`, "eu/common.tfvars": "",
			"us/BUILD.bazel": "", "us/state.hcl": `bucket = "us"`,
			"eu/db/main.tf": stateAt("db") + managing("db"), "eu/db/prod.tfvars": "",
		})
		c.sync()
		c.commit()
		c.move("eu/db", "us/db")
		if isCommitted {
			c.commit()
		}
		c.syncLeaving("")
		c.roots("us/db", "backend_files var_files", "prod //eu:state.hcl //eu:common.tfvars prod.tfvars")
		c.commit()
		c.copy("us/db", "us/copy")
		c.syncLeaving("")
		c.roots("us/copy", "backend_files var_files", "prod //us:state.hcl prod.tfvars")
	}
}

func TestMoveBelowAnotherDirective(t *testing.T) {
	const byTeam = directive + "var_files={env}.tfvars backend_config=key=team-{env}-{dir}\n"
	for _, isCommitted := range []bool{false, true} {
		c := deployed(t, byPath, inBucket, "db")
		c.write(files{"team/BUILD.bazel": byTeam})
		c.move("db", "team/db")
		if isCommitted {
			c.commit()
		}
		c.syncLeaving("")
		c.roots("team/db", "backend_config", "prod key db/prod")
	}

	c := deployed(t, byPath, inBucket, "team/db") // here the directive is new, and the root has stayed
	c.write(files{"team/BUILD.bazel": byTeam})
	c.commit()
	c.syncLeaving("b/team/db/prod>//team/db:prod")
}

func TestCopyGetsItsOwnAddress(t *testing.T) {
	for _, layout := range []struct{ value, backend, want string }{
		{byPath, inBucket, "prod key cache/prod"},
		{byPath, partial, "prod key cache/prod"},
		{"var_files={env}.tfvars backend_config=path={dir}.tfstate\n", onDisk, "prod path cache.tfstate"},
	} {
		for _, isCommitted := range []bool{false, true} {
			c := deployed(t, layout.value, layout.backend, "db")
			c.copy("db", "cache")
			if isCommitted {
				c.commit()
			}
			c.sync()
			c.roots("cache", "backend_config", layout.want)
		}
	}
}

func TestTwoCopiesOfARemovedDirectoryAreRefused(t *testing.T) {
	c := deployed(t, byPath, inBucket, "db")
	c.copy("db", "x")
	c.move("db", "y")
	c.sync()
	if len(c.last.Errors) != 1 {
		t.Errorf("errors: %q", c.last.Errors)
	}
	c.remove("x/BUILD.bazel")
	c.syncLeaving("")
	c.roots("x", "backend_config", "prod key x/prod")
	c.roots("y", "backend_config", "prod key db/prod")
}

func TestLocalStateAndMoves(t *testing.T) {
	c := deployed(t, "var_files={env}.tfvars backend_config=path={env}.tfstate\n", onDisk, "db")
	c.write(files{"db/prod.tfstate": "{}"})
	c.move("db", "pg")
	c.syncLeaving("")
	c.move("pg/prod.tfstate", "db/prod.tfstate") // as after a pull
	c.syncLeaving("db/prod.tfstate>//pg:prod")

	c = deployed(t, "var_files={env}.tfvars backend_config=path=../states/{dir}.tfstate\n", onDisk, "db")
	c.write(files{"states/db.tfstate": "{}"})
	c.move("db", "data/pg")
	c.syncLeaving("")
	c.roots("data/pg", "backend_config", "prod path ../../states/db.tfstate")
}

func TestRenamedEnvironment(t *testing.T) {
	rename := func(content string) *checkout {
		c := deployed(t, byPath, inBucket, "db")
		c.remove("db/prod.tfvars")
		c.write(files{"db/live.tfvars": content})
		return c
	}
	c := rename("size = 3\n")
	c.mentions(c.sync(), "//db:prod and //db:live")
	c.remove("db/BUILD.bazel")
	c.syncLeaving("")
	c.roots("db", "backend_config", "live key db/prod")

	c = rename("size = 1\n")
	c.syncLeaving("b/db/prod>//db:live")
	c.remove("db/BUILD.bazel")
	c.syncLeaving("b/db/prod>//db:live")
}

func TestEditedAddressIsNamed(t *testing.T) {
	c := deployed(t, "var_files={env}.tfvars backend_config=key=old/{path}/{env}\n", partial, "db")
	c.replace("BUILD.bazel", "old/", "")
	c.syncLeaving("key=old/db/prod>//db:prod")
	c.roots("db", "backend_config", "prod key db/prod")

	c = newCheckout(t, files{
		"block/main.tf": stateAt("block"), "gone/main.tf": stateAt("gone") + managing("gone"), "shared/backend": stateAt("linked"),
		"file/main.tf": partial, "file/prod.tfbackend": "bucket = \"b\"\nkey = \"file\"\n", "linked/main.tf": "",
		"file/BUILD.bazel": loadRules + `tf_root_module(name = "tf", module = ":file", backend_files = ["prod.tfbackend"])`,
	})
	check(t, os.Symlink("../shared/backend", filepath.Join(c.dir, "linked/backend.tf")))
	c.sync()
	c.commit()
	c.replace("block/main.tf", `"block"`, `"new"`)
	c.replace("file/prod.tfbackend", `"file"`, `"new"`)
	c.replace("shared/backend", `"linked"`, `"newer"`)
	c.remove("gone")
	c.write(files{"unrelated/main.tf": stateAt("unrelated") + managing("unrelated")})
	c.syncLeaving("b/block/default.tfstate>//block:tf b/file>//file:tf b/gone/default.tfstate>//unrelated:tf " +
		"b/linked/default.tfstate>//linked:tf")
}

func TestModulesWithOneStateGetAWarning(t *testing.T) {
	c := newCheckout(t, files{"db/main.tf": stateAt("db"), "cache/main.tf": stateAt("db"), "a/main.tf": partial, "b/main.tf": partial})
	c.mentions(c.sync(), "//cache:tf and //db:tf", "!//a:tf and")
}

// Without the original's rule, a run would take the copy for the moved original.
func TestOriginalGetsItsRuleBackBesideItsCopy(t *testing.T) {
	c := deployed(t, "backend_config=key=app/{env} var_files={env}.tfvars", inBucket, "db")
	c.copy("db", "copy")
	c.remove("db/BUILD.bazel")
	c.sync()
	if len(c.last.Errors) == 0 {
		t.Error("the shared state is no error")
	}
	c.roots("db", "backend_config", "prod key app/prod")
	c.roots("copy", "backend_config", "prod key app/prod")
}

func TestCopyBesideOriginalWithoutRule(t *testing.T) {
	for name, c := range map[string]struct {
		before    func(*checkout)
		isCertain bool
	}{
		"uncommitted": {func(*checkout) {}, true},
		"committed":   {(*checkout).commit, true},
		"the original is rewritten": {func(c *checkout) { // or it has moved, and a new root has taken its place
			c.write(files{"db/main.tf": inBucket + managing("other")})
			c.commit()
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := deployed(t, byPath, inBucket, "db")
			w.copy("db", "cache")
			w.remove("db/BUILD.bazel")
			c.before(w)
			for range 2 { // a repeated sync does not decide the question
				if w.sync(); len(w.last.Errors) == 0 != c.isCertain {
					t.Fatalf("errors: %q", w.last.Errors)
				}
			}
			w.roots("db", "backend_config", "prod key db/prod")
			if !c.isCertain {
				w.resetRule("cache")
				w.sync()
			}
			w.roots("cache", "backend_config", "prod key cache/prod")
		})
	}
}

func TestCopyOfMovedRootWithoutRule(t *testing.T) {
	for _, isCommitted := range []bool{false, true} {
		c := deployed(t, byPath, inBucket, "db")
		c.move("db", "pg")
		c.sync()
		c.commit()
		c.copy("pg", "cache")
		c.remove("pg/BUILD.bazel")
		if isCommitted {
			c.commit()
		}
		c.syncLeaving("")
		c.roots("pg", "backend_config", "prod key db/prod")
		c.roots("cache", "backend_config", "prod key cache/prod")
	}
}

func TestKeyThatWasGivenUpIsNotRecalled(t *testing.T) {
	c := deployed(t, byPath, inBucket, "db")
	c.move("db", "pg")
	c.sync()
	c.commit()
	c.replace("pg/BUILD.bazel", `"key": "db/prod",  # keep: set before the move to //pg:prod`, "")
	c.sync()
	c.commit()
	c.remove("pg/BUILD.bazel")
	c.commit()
	c.sync()
	c.roots("pg", "backend_config", "prod key pg/prod")
}

func TestNewRootInThePlaceOfOneThatHasMovedOn(t *testing.T) {
	c := deployed(t, byPath, partial, "db")
	for _, move := range [][2]string{{"db", "pg"}, {"pg", "svc"}} {
		c.move(move[0], move[1])
		c.sync()
		c.commit()
	}
	c.write(files{"pg/main.tf": c.read("svc/main.tf"), "pg/prod.tfvars": "size = 1\n"})
	c.syncLeaving("")
	c.roots("pg", "backend_config", "prod key pg/prod")
	c.roots("svc", "backend_config", "prod key db/prod")
}
