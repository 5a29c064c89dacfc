package rootset_test

import (
	"errors"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/sync/rootset"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

func TestEntriesOutOfSightStay(t *testing.T) {
	for name, hide := range map[string]func(*Checkout){
		"excluded":              func(c *Checkout) { c.Write(Files{"BUILD.bazel": "# gazelle:exclude db\n" + c.Read("BUILD.bazel")}) },
		"invalid BUILD file":    func(c *Checkout) { c.Write(Files{"db/BUILD.bazel": "oops("}) },
		"invalid configuration": func(c *Checkout) { c.Write(Files{"db/main.tf": "oops("}) },
		"sparse checkout":       func(c *Checkout) { c.Git("sparse-checkout", "set", "--cone", "app") },
	} {
		t.Run(name, func(t *testing.T) {
			c := Deployed(t, ByPath, InBucket, "db", "app")
			before := c.Read(inventory.FileName)
			hide(c)
			c.Sync()
			if now := c.Read(inventory.FileName); now != before {
				t.Errorf("the inventory has become:\n%s", now)
			}
		})
	}
}

func TestInventoryAsUsersLeaveIt(t *testing.T) {
	for name, edit := range map[string]func(string) string{
		"CRLF":        crlf,
		"BOM":         func(text string) string { return "\ufeff" + text },
		"reformatted": func(text string) string { return strings.NewReplacer(",", ",\n\t", "{", "{\n").Replace(text) },
	} {
		t.Run(name, func(t *testing.T) {
			c := Deployed(t, ByPath, InBucket, "db")
			edited := edit(c.Read(inventory.FileName))
			c.Write(Files{inventory.FileName: edited})
			if c.Sync(); c.Read(inventory.FileName) != edited {
				t.Error("sync has rewritten a file that was up to date")
			}
			c.Move("db", "pg")
			c.SyncLeaving()
			c.Roots("pg", "backend_config", "prod key db/prod")
		})
	}
}

// Otherwise each of the first two branches would rewrite all of it.
func TestSyncRewritesAFormerLayout(t *testing.T) {
	lineForEach := strings.NewReplacer(",\n      ", ",", "\n    }", "}", "\n    ,\n", ",\n").Replace
	for name, c := range map[string]struct{ former, newlines func(string) string }{
		"30ef2001":           {lineForEach, strings.Clone},
		"30ef2001 with CRLF": {lineForEach, crlf},
		"9fc11357":           {strings.NewReplacer("\n    }\n  ]\n}", "}\n  ]\n}").Replace, strings.Clone},
	} {
		t.Run(name, func(t *testing.T) {
			w := withDev(t, "db")
			retire(w, "db", "dev")
			w.Sync()
			present := w.Read(inventory.FileName)
			if c.former(present) == present {
				t.Fatal("the layouts are equal")
			}
			w.Write(Files{inventory.FileName: c.newlines(c.former(present))})
			w.Commit()
			w.ExpectOutOfDate()
			if w.Sync(); w.Read(inventory.FileName) != c.newlines(present) {
				t.Errorf("got:\n%s", w.Read(inventory.FileName))
			}
		})
	}
}

func TestBrokenInventoryStopsSync(t *testing.T) {
	for text, want := range map[string]error{"{": inventory.ErrInvalid, `{"version": 2, "roots": {}}`: inventory.ErrNewer} {
		c := Deployed(t, ByPath, InBucket, "db")
		c.Write(Files{inventory.FileName: text})
		if _, err := Load(t.Context(), buildfiles.Options{Dir: c.Dir, Tool: provider.Terraform}); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", text, err, want)
		}
	}
}

// One branch moves db. Each edits an address, and so adds the first left state.
func TestMergeOfInventories(t *testing.T) {
	for name, resolve := range map[string]func(*Checkout){
		"markers":                func(*Checkout) {},
		"ours":                   func(c *Checkout) { c.Git("checkout", "--ours", inventory.FileName) },
		"theirs":                 func(c *Checkout) { c.Git("checkout", "--theirs", inventory.FileName) },
		"committed with markers": (*Checkout).Commit,
	} {
		t.Run(name, func(t *testing.T) {
			c := Deployed(t, ByPath, InBucket, "db", "app", "web")
			c.Git("branch", "other")
			c.Move("db", "pg")
			c.Replace("web/main.tf", `"b"`, `"new"`)
			c.Sync()
			c.Commit()
			c.Git("branch", "moved")
			c.Git("checkout", "other")
			c.Replace("app/main.tf", `"b"`, `"new"`)
			c.Sync()
			c.Commit()
			if c.TryGit("merge", "moved") == nil {
				t.Fatal("the merge has no conflict")
			}
			resolve(c)
			c.Remove("pg/BUILD.bazel") // only the other side's entry has its key
			c.SyncLeaving("b/app/prod to //app:prod", "b/web/prod to //web:prod")
			c.Roots("pg", "backend_config", "prod key db/prod")
		})
	}
}

func TestEditedEntryGivesNoOtherServer(t *testing.T) {
	const http = "terraform {\n  backend \"http\" {}\n}\n"
	c := Deployed(t, "var_files={env}.tfvars backend_config=address=https://own.example/{path}\n", http, "db")
	c.Replace(inventory.FileName, `"backend_config":{"address":"https://own.example/db"`,
		`"backend_config":{"lock_address":"https://other.example/db","address":"https://other.example/db"`)
	c.Remove("db/BUILD.bazel")
	c.Sync()
	c.Roots("db", "backend_config", "prod address https://own.example/db")
}

func TestInventoryHoldsNoCredential(t *testing.T) {
	const value = "var_files={env}.tfvars backend_config=password=hunter2 backend_config=address=https://me:hunter2@h.example/{path}\n"
	c := Deployed(t, value, "terraform {\n  backend \"http\" {}\n}\n", "db")
	c.Move("db", "pg")
	c.SyncLeaving()
	c.Mentions(c.Read(inventory.FileName), "!hunter2", "https://h.example/db")
	c.Mentions(c.Read("pg/BUILD.bazel"), "me:hunter2@h.example/db")
}

func TestCopyDropsTheProvidersOfAnotherState(t *testing.T) {
	const pet = `resource "random_pet" "p" {}`
	c := Deployed(t, ByPath, InBucket+pet+"\n", "db")
	c.Copy("db", "mail")
	for _, dir := range []string{"db", "mail"} {
		c.Replace(dir+"/main.tf", pet, "")
	}
	c.Sync()
	c.Roots("db", "providers", "prod hashicorp/random:3.6.0")
	c.Roots("mail", "providers", "prod")
}

// A clean merge gives such a file: one branch has copied db, and the other has moved it.
func TestCheckIgnoresTheOriginOfACopy(t *testing.T) {
	c := Deployed(t, ByPath, InBucket, "db")
	c.Copy("db", "cache")
	c.Sync()
	c.Replace(inventory.FileName, `"copy_of":"//db:prod"`, `"copy_of":"//former:prod"`)
	file, err := rootset.ReadInventory(t.Context(), &buildtree.Tree{Top: c.Dir})
	if err != nil {
		t.Fatal(err)
	}
	if c.Sync(); file.IsStale(c.Inventory()) || file.Content().Equal(c.Inventory()) {
		t.Errorf("want an outdated file that passes, in place of:\n%s", c.Read(inventory.FileName))
	}
}
