package buildgen

import (
	"errors"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/model/inventory"
)

func TestEntriesOutOfSightStay(t *testing.T) {
	for name, hide := range map[string]func(*checkout){
		"excluded":              func(c *checkout) { c.write(files{"BUILD.bazel": "# gazelle:exclude db\n" + c.read("BUILD.bazel")}) },
		"invalid BUILD file":    func(c *checkout) { c.write(files{"db/BUILD.bazel": "oops("}) },
		"invalid configuration": func(c *checkout) { c.write(files{"db/main.tf": "oops("}) },
		"sparse checkout":       func(c *checkout) { c.git("sparse-checkout", "set", "--cone", "app") },
	} {
		t.Run(name, func(t *testing.T) {
			c := deployed(t, byPath, inBucket, "db", "app")
			before := c.read(inventory.FileName)
			hide(c)
			c.sync()
			if now := c.read(inventory.FileName); now != before {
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
			c := deployed(t, byPath, inBucket, "db")
			edited := edit(c.read(inventory.FileName))
			c.write(files{inventory.FileName: edited})
			if c.sync(); c.read(inventory.FileName) != edited {
				t.Error("sync has rewritten a file that was up to date")
			}
			c.move("db", "pg")
			c.syncLeaving()
			c.roots("pg", "backend_config", "prod key db/prod")
		})
	}
}

func TestBrokenInventoryStopsSync(t *testing.T) {
	for text, want := range map[string]error{"{": inventory.ErrInvalid, `{"version": 2, "roots": {}}`: inventory.ErrNewer} {
		c := deployed(t, byPath, inBucket, "db")
		c.write(files{inventory.FileName: text})
		if _, err := Load(t.Context(), Options{Dir: c.dir, Tool: provider.Terraform}); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", text, err, want)
		}
	}
}

// One branch moves db, and the other edits the key of app, on the next line of the file.
func TestMergeOfInventories(t *testing.T) {
	for name, resolve := range map[string]func(*checkout){
		"markers":                func(*checkout) {},
		"ours":                   func(c *checkout) { c.git("checkout", "--ours", inventory.FileName) },
		"theirs":                 func(c *checkout) { c.git("checkout", "--theirs", inventory.FileName) },
		"committed with markers": (*checkout).commit,
	} {
		t.Run(name, func(t *testing.T) {
			c := deployed(t, byPath, inBucket, "db", "app")
			c.git("branch", "other")
			c.move("db", "pg")
			c.sync()
			c.commit()
			c.git("branch", "moved")
			c.git("checkout", "other")
			c.replace("app/main.tf", `"b"`, `"new"`)
			c.sync()
			c.commit()
			if c.tryGit("merge", "moved") == nil {
				t.Fatal("the merge has no conflict")
			}
			resolve(c)
			c.remove("pg/BUILD.bazel") // only the other side's entry has its key
			c.syncLeaving("b/app/prod to //app:prod")
			c.roots("pg", "backend_config", "prod key db/prod")
		})
	}
}

func TestEditedEntryGivesNoOtherServer(t *testing.T) {
	const http = "terraform {\n  backend \"http\" {}\n}\n"
	c := deployed(t, "var_files={env}.tfvars backend_config=address=https://own.example/{path}\n", http, "db")
	c.replace(inventory.FileName, `"backend_config":{"address":"https://own.example/db"`,
		`"backend_config":{"lock_address":"https://other.example/db","address":"https://other.example/db"`)
	c.remove("db/BUILD.bazel")
	c.sync()
	c.roots("db", "backend_config", "prod address https://own.example/db")
}

func TestInventoryHoldsNoCredential(t *testing.T) {
	const value = "var_files={env}.tfvars backend_config=password=hunter2 backend_config=address=https://me:hunter2@h.example/{path}\n"
	c := deployed(t, value, "terraform {\n  backend \"http\" {}\n}\n", "db")
	c.move("db", "pg")
	c.syncLeaving()
	c.mentions(c.read(inventory.FileName), "!hunter2", "https://h.example/db")
	c.mentions(c.read("pg/BUILD.bazel"), "me:hunter2@h.example/db")
}

func TestCopyDropsTheProvidersOfAnotherState(t *testing.T) {
	const pet = `resource "random_pet" "p" {}`
	c := deployed(t, byPath, inBucket+pet+"\n", "db")
	c.copy("db", "mail")
	for _, dir := range []string{"db", "mail"} {
		c.replace(dir+"/main.tf", pet, "")
	}
	c.sync()
	c.roots("db", "providers", "prod hashicorp/random:3.6.0")
	c.roots("mail", "providers", "prod")
}

// A clean merge gives such a file: one branch has copied db, and the other has moved it.
func TestCheckIgnoresTheOriginOfACopy(t *testing.T) {
	c := deployed(t, byPath, inBucket, "db")
	c.copy("db", "cache")
	c.sync()
	c.replace(inventory.FileName, `"copy_of":"//db:prod"`, `"copy_of":"//former:prod"`)
	file, err := readInventory(t.Context(), &tree{top: c.dir})
	if err != nil {
		t.Fatal(err)
	}
	if c.sync(); file.isStale(c.inventory()) || file.content.Equal(c.inventory()) {
		t.Errorf("want an outdated file that passes, in place of:\n%s", c.read(inventory.FileName))
	}
}
