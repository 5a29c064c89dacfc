package rootset_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/targets/model/inventory"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

func TestMovedDirectoryKeepsItsAddress(t *testing.T) {
	for name, afterMove := range map[string]func(*Checkout){
		"plain":           func(*Checkout) {},
		"committed first": (*Checkout).Commit,
		"rewritten":       func(c *Checkout) { c.Write(Files{"data/pg/main.tf": InBucket + Managing("other")}) },
		"no BUILD file": func(c *Checkout) {
			c.Remove("data/pg/BUILD.bazel")
			c.SyncLeaving("b/env:/db-prod/db/prod to //data/pg:prod")
			c.Sync("//db=//data/pg")
			c.Replace("data/pg/BUILD.bazel", `name = "prod",`, `name = "prod", abandoned_states = ["b/env:/pg-prod/data/pg/prod"],`)
		},
		"no BUILD file, with --moved": func(c *Checkout) { c.Remove("data/pg/BUILD.bazel"); c.Sync("db=data/pg") },
		"no inventory":                func(c *Checkout) { c.Remove(inventory.FileName) },
		"outside Git":                 func(c *Checkout) { c.Remove(".git") },
		"BUILD regenerated":           func(c *Checkout) { c.Sync(); c.Commit(); c.Remove("data/pg/BUILD.bazel") },
		"BUILD deleted in a commit": func(c *Checkout) {
			c.Sync()
			c.Commit()
			c.Remove("data/pg/BUILD.bazel")
			c.Commit()
		},
		"BUILD deleted in a commit, and an edit": func(c *Checkout) {
			c.Sync()
			c.Commit()
			c.Remove("data/pg/BUILD.bazel")
			c.Write(Files{"data/pg/main.tf": InBucket + Managing("other")})
			c.Commit()
		},
		"moved twice": func(c *Checkout) { c.Move("data/pg", "x"); c.Sync(); c.Commit(); c.Move("x", "data/pg") },
		"earlier comment": func(c *Checkout) {
			c.Sync()
			earlier := strings.ReplaceAll(c.Read("data/pg/BUILD.bazel"), "set before the move to //data/pg:prod", "//data/pg:prod has moved")
			c.Write(Files{"data/pg/BUILD.bazel": earlier})
		},
		"CRLF": func(c *Checkout) {
			c.Sync()
			c.Write(Files{"data/pg/BUILD.bazel": crlf(c.Read("data/pg/BUILD.bazel"))})
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := Deployed(t, "workspace={dir}-{env} tfvars=name={dir} "+ByPath, InBucket, "db")
			c.Move("db", "data/pg")
			afterMove(c)
			c.SyncLeaving()
			c.Roots("data/pg", "backend_config workspace tfvars", "prod key db/prod db-prod name db")

			c.Copy("data/pg", "cache")
			c.SyncLeaving()
			c.Roots("cache", "backend_config workspace tfvars", "prod key cache/prod cache-prod name cache")
			c.Roots("data/pg", "backend_config", "prod key db/prod")
		})
	}
}

func crlf(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") }

func TestMovedRootFollowsTheDirectiveOnRequest(t *testing.T) {
	c := Deployed(t, ByPath, InBucket, "db")
	c.Move("db", "pg")
	c.SyncLeaving()
	c.Replace("pg/BUILD.bazel", `"key": "db/prod",  # keep: set before the move to //pg:prod`, "")
	c.SyncLeaving("b/db/prod to //pg:prod")
	c.Reported("b/db/prod")
	c.Roots("pg", "backend_config", "prod key pg/prod")
	c.Commit()
	c.SyncLeaving("b/db/prod to //pg:prod")
	c.Reported()

	c.Remove("pg/BUILD.bazel") // the key that was given up does not come back
	c.SyncLeaving("b/db/prod to //pg:prod")
	c.Move("pg", "svc")
	c.SyncLeaving("b/db/prod to //svc:prod")
	c.Roots("svc", "backend_config", "prod key pg/prod")
	c.Replace("svc/BUILD.bazel", `name = "prod",`, `name = "prod", abandoned_states = ["b/db/prod"],`)
	c.SyncLeaving()
}

func TestSwappedDirectoriesKeepTheirAddresses(t *testing.T) {
	for _, isCommitted := range []bool{false, true} {
		c := Deployed(t, ByPath, InBucket, "a", "b")
		c.Move("a", "c")
		c.Move("b", "a")
		c.Move("c", "b")
		if isCommitted {
			c.Commit()
		}
		c.SyncLeaving()
		c.Roots("a", "backend_config", "prod key b/prod")
		c.Roots("b", "backend_config", "prod key a/prod")
	}
}

func TestMovedParentKeepsAddresses(t *testing.T) {
	c := Deployed(t, ByPath, InBucket, "eu/db", "eu/app", "us/db")
	c.Move("eu", "regions/europe")
	c.SyncLeaving()
	c.Roots("regions/europe/db", "backend_config", "prod key eu/db/prod")
	c.Roots("regions/europe/app", "backend_config", "prod key eu/app/prod")
}

func TestMovedRootKeepsFilesOfItsFormerParent(t *testing.T) {
	for _, isCommitted := range []bool{false, true} {
		c := NewCheckout(t, Files{
			"BUILD.bazel":    Directive + "var_files=../common.tfvars? var_files={env}.tfvars backend_files=../state.hcl\n",
			"eu/BUILD.bazel": "", "eu/state.hcl": `bucket = "eu"`, "eu/common.tfvars": "",
			"us/BUILD.bazel": "", "us/state.hcl": `bucket = "us"`,
			"eu/db/main.tf": StateAt("db") + Managing("db"), "eu/db/prod.tfvars": "",
		})
		c.Sync()
		c.Commit()
		c.Move("eu/db", "us/db")
		if isCommitted {
			c.Commit()
		}
		c.SyncLeaving()
		c.Roots("us/db", "backend_files var_files", "prod //eu:state.hcl //eu:common.tfvars prod.tfvars")
		c.Commit()
		c.Copy("us/db", "us/copy")
		c.SyncLeaving()
		c.Roots("us/copy", "backend_files var_files", "prod //us:state.hcl prod.tfvars")
	}
}

func TestMoveBelowAnotherDirective(t *testing.T) {
	const byTeam = Directive + "var_files={env}.tfvars backend_config=key=team-{env}-{dir}\n"
	for _, isCommitted := range []bool{false, true} {
		c := Deployed(t, ByPath, InBucket, "db")
		c.Write(Files{"team/BUILD.bazel": byTeam})
		c.Move("db", "team/db")
		if isCommitted {
			c.Commit()
		}
		c.SyncLeaving()
		c.Roots("team/db", "backend_config", "prod key db/prod")
	}

	c := Deployed(t, ByPath, InBucket, "team/db") // here the directive is new, and the root has stayed
	c.Write(Files{"team/BUILD.bazel": byTeam})
	c.Commit()
	c.SyncLeaving("b/team/db/prod to //team/db:prod")
}

func TestCopyGetsItsOwnAddress(t *testing.T) {
	for _, layout := range []struct{ value, backend, want string }{
		{ByPath, InBucket, "prod key cache/prod"},
		{ByPath, Partial, "prod key cache/prod"},
		{"var_files={env}.tfvars backend_config=path={dir}.tfstate\n", OnDisk, "prod path cache.tfstate"},
	} {
		for _, isCommitted := range []bool{false, true} {
			c := Deployed(t, layout.value, layout.backend, "db")
			c.Copy("db", "cache")
			if isCommitted {
				c.Commit()
			}
			c.Sync()
			c.Roots("cache", "backend_config", layout.want)
		}
	}
}

func TestMovedParentWithItsBackendFile(t *testing.T) {
	c := NewCheckout(t, Files{
		"BUILD.bazel":    Directive + "backend_files=../state.hcl " + ByPath,
		"eu/BUILD.bazel": "", "eu/state.hcl": `bucket = "eu"`, "eu/db/main.tf": Partial + Managing("db"), "eu/db/prod.tfvars": "",
	})
	c.Sync()
	c.Move("eu", "europe")
	c.SyncLeaving()
	c.Roots("europe/db", "backend_files backend_config", "prod //europe:state.hcl key eu/db/prod")
}

func TestLocalStateAndMoves(t *testing.T) {
	const state = `{"resources": [{"mode": "managed", "instances": [{}]}]}`
	c := Deployed(t, "var_files={env}.tfvars backend_config=path={env}.tfstate\n", OnDisk, "db")
	c.Write(Files{"db/prod.tfstate": state})
	c.Move("db", "pg")
	c.SyncLeaving("db/prod.tfstate to //pg:prod")
	c.Reported()
	c.Move("pg/prod.tfstate", "db/prod.tfstate") // as after a pull
	c.Sync()
	c.Reported("db/prod.tfstate")

	c = Deployed(t, "var_files={env}.tfvars backend_config=path={env}.tfstate\n", OnDisk, "eu/a", "eu/b")
	c.Move("eu", "us")
	c.SyncLeaving("eu/a/prod.tfstate to //us/a:prod", "eu/b/prod.tfstate to //us/b:prod")
	c.Reported()

	c = Deployed(t, "var_files={env}.tfvars backend_config=path=../states/{dir}.tfstate\n", OnDisk, "db")
	c.Move("db", "data/pg")
	c.SyncLeaving("data/states/db.tfstate to //data/pg:prod") // if states had moved too, it would be there
	c.Reported()
	c.Roots("data/pg", "backend_config", "prod path ../../states/db.tfstate")
}

func TestRenamedEnvironment(t *testing.T) {
	for name, rename := range map[string]func(*Checkout){
		"at once":                 func(c *Checkout) { c.Move("db/prod.tfvars", "db/live.tfvars"); c.DeleteRoot("db", "prod") },
		"committed before a sync": func(c *Checkout) { c.Move("db/prod.tfvars", "db/live.tfvars"); c.Remove("db/BUILD.bazel"); c.Commit() },
		"sync before the rule is deleted": func(c *Checkout) {
			c.Move("db/prod.tfvars", "db/live.tfvars")
			c.SyncLeaving("b/db/prod to //db:dev //db:live")
			c.DeleteRoot("db", "prod")
		},
		"added first": func(c *Checkout) {
			c.Write(Files{"db/live.tfvars": ""})
			c.SyncLeaving()
			c.Remove("db/prod.tfvars")
			c.DeleteRoot("db", "prod")
		},
		"removed first": func(c *Checkout) {
			c.Remove("db/prod.tfvars")
			c.DeleteRoot("db", "prod")
			c.Sync()
			c.Write(Files{"db/live.tfvars": ""})
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := Deployed(t, ByPath, InBucket, "db")
			c.Write(Files{"db/dev.tfvars": ""})
			c.Sync()
			c.Commit()
			rename(c)
			c.SyncLeaving("b/db/prod to //db:dev //db:live")
			c.Reported("b/db/prod")
			c.Mentions(strings.Join(c.Last.Warnings, "\n"), "--moved=//db:prod=//db:live")
			c.Sync("//db:prod=//db:live")
			c.Reported()
			c.ExpectKeys("db", map[string]string{"dev": "db/dev", "live": "db/prod"})
		})
	}
}

func TestEditedAddressIsLeftToItsRoot(t *testing.T) {
	c := Deployed(t, "var_files={env}.tfvars backend_config=key=old/{path}/{env}\n", Partial, "db")
	c.Replace("BUILD.bazel", "old/", "")
	c.SyncLeaving("key=old/db/prod to //db:prod")
	c.Roots("db", "backend_config", "prod key db/prod")
	c.Sync("//db=//db")
	c.Roots("db", "backend_config", "prod key old/db/prod")

	c = NewCheckout(t, Files{
		"block/main.tf": StateAt("block"), "gone/main.tf": StateAt("gone") + Managing("gone"), "shared/backend": StateAt("linked"),
		"file/main.tf": Partial, "file/prod.tfbackend": "bucket = \"b\"\nkey = \"file\"\n", "linked/main.tf": "",
		"file/BUILD.bazel": LoadRules + `tf_root_module(name = "tf", module = ":file", backend_files = ["prod.tfbackend"])`,
	})
	Check(t, os.Symlink("../shared/backend", filepath.Join(c.Dir, "linked/backend.tf")))
	c.Sync()
	c.Commit()
	c.Replace("block/main.tf", `"block"`, `"new"`)
	c.Replace("file/prod.tfbackend", `"file"`, `"new"`)
	c.Replace("shared/backend", `"linked"`, `"newer"`)
	c.Remove("gone")
	c.Write(Files{"unrelated/main.tf": StateAt("unrelated") + Managing("unrelated")})
	c.SyncLeaving("b/block/default.tfstate to //block:tf", "b/file to //file:tf", "b/gone/default.tfstate to //unrelated:tf",
		"b/linked/default.tfstate to //linked:tf")
	c.Reported("b/block/default.tfstate", "b/file", "b/gone/default.tfstate", "b/linked/default.tfstate")
}

func TestDeletedRootIsReportedOnce(t *testing.T) {
	c := Deployed(t, ByPath, InBucket, "db", "app")
	c.Remove("db")
	c.SyncLeaving()
	c.Reported("b/db/prod")
}

func TestNewTenantGetsItsOwnState(t *testing.T) {
	for name, add := range map[string]func(*Checkout){
		"from the template": func(c *Checkout) {
			c.Write(Files{"globex/main.tf": c.Read("users/main.tf"), "globex/prod.tfvars": "size = 3\n"})
		},
		"copy of another": func(c *Checkout) { c.Copy("users", "globex") },
	} {
		t.Run(name, func(t *testing.T) {
			c := Deployed(t, "tfvars=name={dir} "+ByPath, InBucket, "acme", "users")
			c.Remove("acme")
			add(c)
			c.SyncLeaving("b/acme/prod to //globex:prod")
			c.Roots("globex", "backend_config tfvars", "prod key globex/prod name globex")
		})
	}
}

func TestMoveWithoutRuleKeepsTheValuesOfItsAddress(t *testing.T) {
	c := Deployed(t, "var_files={env}.tfvars workspace={env} tfvars=name={dir}\n", StateAt("db"), "db")
	c.Move("db", "pg")
	c.Remove("pg/BUILD.bazel")
	c.SyncLeaving()
	c.Roots("pg", "tfvars", "prod name db")
}

// Without any record, a moved rule looks like a copy.
func TestOverwrittenAddressIsLeft(t *testing.T) {
	c := Deployed(t, ByPath, InBucket, "db")
	c.Move("db", "pg")
	c.Remove(".git")
	c.Remove(inventory.FileName)
	c.SyncLeaving("b/db/prod to //pg:prod")
	c.Sync("//pg:prod=//pg:prod")
	c.Roots("pg", "backend_config", "prod key db/prod")
}

func TestModulesWithOneStateGetAWarning(t *testing.T) {
	c := NewCheckout(t, Files{"db/main.tf": StateAt("db"), "a/main.tf": Partial, "b/main.tf": Partial})
	c.Sync()
	c.Write(Files{"cache/main.tf": StateAt("db")})
	c.Mentions(c.Sync(), "//db:tf and //cache:tf", "!//a:tf and")
	if v := c.Inventory(); v.Find("//db:tf") == nil || v.Find("//cache:tf") != nil {
		t.Errorf("want an entry only for the root that had the state first: %+v", v.Roots)
	}
	c.Replace("cache/main.tf", `"db"`, `"cache"`)
	c.SyncLeaving()
}

func TestCopyWithAConstantKey(t *testing.T) {
	c := Deployed(t, "backend_config=key=app/{env} var_files={env}.tfvars", InBucket, "db")
	c.Copy("db", "copy")
	c.SyncAsking("//copy:prod", "//db:prod")
	if v := c.Inventory(); v.Find("//db:prod") == nil || v.Find("//copy:prod") != nil {
		t.Errorf("want an entry only for the original: %+v", v.Roots)
	}
}

func TestNewRootInThePlaceOfOneThatHasMovedOn(t *testing.T) {
	c := Deployed(t, ByPath, Partial, "db")
	for _, move := range [][2]string{{"db", "pg"}, {"pg", "svc"}} {
		c.Move(move[0], move[1])
		c.Sync()
	}
	c.Write(Files{"pg/main.tf": c.Read("svc/main.tf"), "pg/prod.tfvars": "size = 1\n"})
	c.SyncLeaving()
	c.Roots("pg", "backend_config", "prod key pg/prod")
	c.Roots("svc", "backend_config", "prod key db/prod")
}

func TestMovedBackNeedsNoKeep(t *testing.T) {
	c := Deployed(t, ByPath, InBucket, "db")
	c.Move("db", "pg")
	c.Sync()
	c.Move("pg", "db")
	c.SyncLeaving()
	c.Mentions(c.Read("db/BUILD.bazel"), `"db/prod"`, "!# keep")
}
