package buildgen

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/model/inventory"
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

func (c *checkout) tryGit(args ...string) error {
	runner := git.Runner{Dir: c.dir, Flags: []string{"-c", "user.name=a", "-c", "user.email=a"}}
	runner.Env = []string{"GIT_CONFIG_GLOBAL=" + os.DevNull}
	_, err := runner.Run(c.Context(), args...)
	return err
}

func (c *checkout) git(args ...string) {
	c.Helper()
	check(c.T, c.tryGit(args...))
}

func (c *checkout) commit() {
	c.Helper()
	c.git("add", "-A")
	c.git("commit", "--allow-empty", "-m", "a")
}

func (c *checkout) move(from, to string) {
	check(c.T, os.MkdirAll(filepath.Dir(filepath.Join(c.dir, to)), 0o755))
	check(c.T, os.Rename(filepath.Join(c.dir, from), filepath.Join(c.dir, to)))
}

func (c *checkout) copy(from, to string) {
	check(c.T, os.CopyFS(filepath.Join(c.dir, to), os.DirFS(filepath.Join(c.dir, from))))
}

func (c *checkout) remove(name string) { check(c.T, os.RemoveAll(filepath.Join(c.dir, name))) }

// deleteRoot removes a generated rule with its comment.
func (c *checkout) deleteRoot(pkg, name string) {
	rule := regexp.MustCompile(`(?s)(# Environment [^\n]*\n)?tf_root_module\(\n    name = "` + name + `",.*?\n\)\n`)
	c.write(files{pkg + "/BUILD.bazel": rule.ReplaceAllString(c.read(pkg+"/BUILD.bazel"), "")})
}

func (c *checkout) inventory() inventory.Inventory {
	c.Helper()
	v, _, err := inventory.Read(c.dir)
	check(c.T, err)
	return v
}

// syncLeaving syncs without an error, and compares the left states in the inventory, each as "LOCATION to LABEL…".
func (c *checkout) syncLeaving(want ...string) {
	c.Helper()
	findings := c.sync()
	if len(c.last.Errors) > 0 {
		c.Errorf("errors:\n%s", findings)
	}
	c.hasLeft(want...)
}

func (c *checkout) hasLeft(want ...string) {
	c.Helper()
	var got []string
	for _, l := range c.inventory().Left {
		got = append(got, l.State.Location+" to "+strings.Join(l.ContinuedBy, " "))
	}
	if diff := cmp.Diff(want, got); diff != "" {
		c.Errorf("left states (-want +got):\n%s", diff)
	}
}

// reported compares the locations of the states that the last sync has warned about.
func (c *checkout) reported(want ...string) {
	c.Helper()
	var got []string
	for _, orphan := range c.last.Orphans {
		got = append(got, orphan.State.Location)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		c.Errorf("reported states (-want +got):\n%s", diff)
	}
}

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

func TestMovedDirectoryKeepsItsAddress(t *testing.T) {
	for name, afterMove := range map[string]func(*checkout){
		"plain":           func(*checkout) {},
		"committed first": (*checkout).commit,
		"rewritten":       func(c *checkout) { c.write(files{"data/pg/main.tf": inBucket + managing("other")}) },
		"no BUILD file": func(c *checkout) {
			c.remove("data/pg/BUILD.bazel")
			c.syncLeaving("b/env:/db-prod/db/prod to //data/pg:prod")
			c.sync("//db=//data/pg")
			c.replace("data/pg/BUILD.bazel", `name = "prod",`, `name = "prod", abandoned_states = ["b/env:/pg-prod/data/pg/prod"],`)
		},
		"no BUILD file, with --moved": func(c *checkout) { c.remove("data/pg/BUILD.bazel"); c.sync("db=data/pg") },
		"no inventory":                func(c *checkout) { c.remove(inventory.FileName) },
		"outside Git":                 func(c *checkout) { c.remove(".git") },
		"BUILD regenerated":           func(c *checkout) { c.sync(); c.commit(); c.remove("data/pg/BUILD.bazel") },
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
			c.syncLeaving()
			c.roots("data/pg", "backend_config workspace tfvars", "prod key db/prod db-prod name db")

			c.copy("data/pg", "cache")
			c.syncLeaving()
			c.roots("cache", "backend_config workspace tfvars", "prod key cache/prod cache-prod name cache")
			c.roots("data/pg", "backend_config", "prod key db/prod")
		})
	}
}

func crlf(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") }

func TestMovedRootFollowsTheDirectiveOnRequest(t *testing.T) {
	c := deployed(t, byPath, inBucket, "db")
	c.move("db", "pg")
	c.syncLeaving()
	c.replace("pg/BUILD.bazel", `"key": "db/prod",  # keep: set before the move to //pg:prod`, "")
	c.syncLeaving("b/db/prod to //pg:prod")
	c.reported("b/db/prod")
	c.roots("pg", "backend_config", "prod key pg/prod")
	c.commit()
	c.syncLeaving("b/db/prod to //pg:prod")
	c.reported()

	c.remove("pg/BUILD.bazel") // the key that was given up does not come back
	c.syncLeaving("b/db/prod to //pg:prod")
	c.move("pg", "svc")
	c.syncLeaving("b/db/prod to //svc:prod")
	c.roots("svc", "backend_config", "prod key pg/prod")
	c.replace("svc/BUILD.bazel", `name = "prod",`, `name = "prod", abandoned_states = ["b/db/prod"],`)
	c.syncLeaving()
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
		c.syncLeaving()
		c.roots("a", "backend_config", "prod key b/prod")
		c.roots("b", "backend_config", "prod key a/prod")
	}
}

func TestMovedParentKeepsAddresses(t *testing.T) {
	c := deployed(t, byPath, inBucket, "eu/db", "eu/app", "us/db")
	c.move("eu", "regions/europe")
	c.syncLeaving()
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
		c.syncLeaving()
		c.roots("us/db", "backend_files var_files", "prod //eu:state.hcl //eu:common.tfvars prod.tfvars")
		c.commit()
		c.copy("us/db", "us/copy")
		c.syncLeaving()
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
		c.syncLeaving()
		c.roots("team/db", "backend_config", "prod key db/prod")
	}

	c := deployed(t, byPath, inBucket, "team/db") // here the directive is new, and the root has stayed
	c.write(files{"team/BUILD.bazel": byTeam})
	c.commit()
	c.syncLeaving("b/team/db/prod to //team/db:prod")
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

func TestMovedParentWithItsBackendFile(t *testing.T) {
	c := newCheckout(t, files{
		"BUILD.bazel":    directive + "backend_files=../state.hcl " + byPath,
		"eu/BUILD.bazel": "", "eu/state.hcl": `bucket = "eu"`, "eu/db/main.tf": partial + managing("db"), "eu/db/prod.tfvars": "",
	})
	c.sync()
	c.move("eu", "europe")
	c.syncLeaving()
	c.roots("europe/db", "backend_files backend_config", "prod //europe:state.hcl key eu/db/prod")
}

func TestLocalStateAndMoves(t *testing.T) {
	const state = `{"resources": [{"mode": "managed", "instances": [{}]}]}`
	c := deployed(t, "var_files={env}.tfvars backend_config=path={env}.tfstate\n", onDisk, "db")
	c.write(files{"db/prod.tfstate": state})
	c.move("db", "pg")
	c.syncLeaving("db/prod.tfstate to //pg:prod")
	c.reported()
	c.move("pg/prod.tfstate", "db/prod.tfstate") // as after a pull
	c.sync()
	c.reported("db/prod.tfstate")

	c = deployed(t, "var_files={env}.tfvars backend_config=path={env}.tfstate\n", onDisk, "eu/a", "eu/b")
	c.move("eu", "us")
	c.syncLeaving("eu/a/prod.tfstate to //us/a:prod", "eu/b/prod.tfstate to //us/b:prod")
	c.reported()

	c = deployed(t, "var_files={env}.tfvars backend_config=path=../states/{dir}.tfstate\n", onDisk, "db")
	c.move("db", "data/pg")
	c.syncLeaving("data/states/db.tfstate to //data/pg:prod") // if states had moved too, it would be there
	c.reported()
	c.roots("data/pg", "backend_config", "prod path ../../states/db.tfstate")
}

func TestRenamedEnvironment(t *testing.T) {
	for name, rename := range map[string]func(*checkout){
		"at once":                 func(c *checkout) { c.move("db/prod.tfvars", "db/live.tfvars"); c.deleteRoot("db", "prod") },
		"committed before a sync": func(c *checkout) { c.move("db/prod.tfvars", "db/live.tfvars"); c.remove("db/BUILD.bazel"); c.commit() },
		"sync before the rule is deleted": func(c *checkout) {
			c.move("db/prod.tfvars", "db/live.tfvars")
			c.syncLeaving("b/db/prod to //db:dev //db:live")
			c.deleteRoot("db", "prod")
		},
		"added first": func(c *checkout) {
			c.write(files{"db/live.tfvars": ""})
			c.syncLeaving()
			c.remove("db/prod.tfvars")
			c.deleteRoot("db", "prod")
		},
		"removed first": func(c *checkout) {
			c.remove("db/prod.tfvars")
			c.deleteRoot("db", "prod")
			c.sync()
			c.write(files{"db/live.tfvars": ""})
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := deployed(t, byPath, inBucket, "db")
			c.write(files{"db/dev.tfvars": ""})
			c.sync()
			c.commit()
			rename(c)
			c.syncLeaving("b/db/prod to //db:dev //db:live")
			c.reported("b/db/prod")
			c.mentions(strings.Join(c.last.Warnings, "\n"), "--moved=//db:prod=//db:live")
			c.sync("//db:prod=//db:live")
			c.reported()
			c.expectKeys("db", map[string]string{"dev": "db/dev", "live": "db/prod"})
		})
	}
}

// expectKeys compares the keys of a package's roots, by name.
func (c *checkout) expectKeys(pkg string, want map[string]string) {
	c.Helper()
	got := map[string]string{}
	for _, e := range c.inventory().Roots {
		if name, ok := strings.CutPrefix(e.Label, "//"+pkg+":"); ok {
			got[name] = e.Values.BackendConfig["key"]
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		c.Errorf("keys (-want +got):\n%s", diff)
	}
}

func TestEditedAddressIsLeftToItsRoot(t *testing.T) {
	c := deployed(t, "var_files={env}.tfvars backend_config=key=old/{path}/{env}\n", partial, "db")
	c.replace("BUILD.bazel", "old/", "")
	c.syncLeaving("key=old/db/prod to //db:prod")
	c.roots("db", "backend_config", "prod key db/prod")
	c.sync("//db=//db")
	c.roots("db", "backend_config", "prod key old/db/prod")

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
	c.syncLeaving("b/block/default.tfstate to //block:tf", "b/file to //file:tf", "b/gone/default.tfstate to //unrelated:tf",
		"b/linked/default.tfstate to //linked:tf")
	c.reported("b/block/default.tfstate", "b/file", "b/gone/default.tfstate", "b/linked/default.tfstate")
}

func TestDeletedRootIsReportedOnce(t *testing.T) {
	c := deployed(t, byPath, inBucket, "db", "app")
	c.remove("db")
	c.syncLeaving()
	c.reported("b/db/prod")
}

func TestNewTenantGetsItsOwnState(t *testing.T) {
	for name, add := range map[string]func(*checkout){
		"from the template": func(c *checkout) {
			c.write(files{"globex/main.tf": c.read("users/main.tf"), "globex/prod.tfvars": "size = 3\n"})
		},
		"copy of another": func(c *checkout) { c.copy("users", "globex") },
	} {
		t.Run(name, func(t *testing.T) {
			c := deployed(t, "tfvars=name={dir} "+byPath, inBucket, "acme", "users")
			c.remove("acme")
			add(c)
			c.syncLeaving("b/acme/prod to //globex:prod")
			c.roots("globex", "backend_config tfvars", "prod key globex/prod name globex")
		})
	}
}

func TestMoveWithoutRuleKeepsTheValuesOfItsAddress(t *testing.T) {
	c := deployed(t, "var_files={env}.tfvars workspace={env} tfvars=name={dir}\n", stateAt("db"), "db")
	c.move("db", "pg")
	c.remove("pg/BUILD.bazel")
	c.syncLeaving()
	c.roots("pg", "tfvars", "prod name db")
}

// Without any record, a moved rule looks like a copy.
func TestOverwrittenAddressIsLeft(t *testing.T) {
	c := deployed(t, byPath, inBucket, "db")
	c.move("db", "pg")
	c.remove(".git")
	c.remove(inventory.FileName)
	c.syncLeaving("b/db/prod to //pg:prod")
	c.sync("//pg:prod=//pg:prod")
	c.roots("pg", "backend_config", "prod key db/prod")
}

func TestModulesWithOneStateGetAWarning(t *testing.T) {
	c := newCheckout(t, files{"db/main.tf": stateAt("db"), "a/main.tf": partial, "b/main.tf": partial})
	c.sync()
	c.write(files{"cache/main.tf": stateAt("db")})
	c.mentions(c.sync(), "//db:tf and //cache:tf", "!//a:tf and")
	if v := c.inventory(); v.Find("//db:tf") == nil || v.Find("//cache:tf") != nil {
		t.Errorf("want an entry only for the root that had the state first: %+v", v.Roots)
	}
	c.replace("cache/main.tf", `"db"`, `"cache"`)
	c.syncLeaving()
}

func TestCopyWithAConstantKey(t *testing.T) {
	c := deployed(t, "backend_config=key=app/{env} var_files={env}.tfvars", inBucket, "db")
	c.copy("db", "copy")
	c.syncAsking("//copy:prod", "//db:prod")
	if v := c.inventory(); v.Find("//db:prod") == nil || v.Find("//copy:prod") != nil {
		t.Errorf("want an entry only for the original: %+v", v.Roots)
	}
}

func TestNewRootInThePlaceOfOneThatHasMovedOn(t *testing.T) {
	c := deployed(t, byPath, partial, "db")
	for _, move := range [][2]string{{"db", "pg"}, {"pg", "svc"}} {
		c.move(move[0], move[1])
		c.sync()
	}
	c.write(files{"pg/main.tf": c.read("svc/main.tf"), "pg/prod.tfvars": "size = 1\n"})
	c.syncLeaving()
	c.roots("pg", "backend_config", "prod key pg/prod")
	c.roots("svc", "backend_config", "prod key db/prod")
}

func TestMovedBackNeedsNoKeep(t *testing.T) {
	c := deployed(t, byPath, inBucket, "db")
	c.move("db", "pg")
	c.sync()
	c.move("pg", "db")
	c.syncLeaving()
	c.mentions(c.read("db/BUILD.bazel"), `"db/prod"`, "!# keep")
}
