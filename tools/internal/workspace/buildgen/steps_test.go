package buildgen

import "testing"

// These changes have a sync in their middle, when the code is broken or only half moved.

func TestSwapWithABrokenModule(t *testing.T) {
	c := deployed(t, byPath, inBucket, "a", "b")
	c.move("a", "swap")
	c.move("b", "a")
	c.move("swap", "b")
	c.write(files{"a/broken.tf": `module "m" { source = "../nowhere" }`})
	c.sync()
	c.remove("a/broken.tf")
	c.syncLeaving()
	c.roots("a", "backend_config", "prod key b/prod")
	c.roots("b", "backend_config", "prod key a/prod")
}

func TestMoveWithABrokenModuleInItsPlace(t *testing.T) {
	c := deployed(t, byPath, inBucket, "db")
	c.move("db", "legacy")
	c.write(files{"db/main.tf": inBucket + "unfinished(", "db/prod.tfvars": ""})
	c.syncAsking("//db:prod=//legacy:prod")
	c.sync("db=legacy")
	c.write(files{"db/main.tf": inBucket + managing("other")})
	c.syncAsking("//db:prod", "//legacy:prod")
	c.roots("db", "")
	c.roots("legacy", "backend_config", "prod key db/prod")
}

func TestCopyWhoseOriginalIsDeletedLater(t *testing.T) {
	c := deployed(t, byPath, inBucket, "db", "app")
	c.copy("db", "pg")
	c.syncLeaving()
	c.remove("db")
	c.syncLeaving("b/db/prod to //pg:prod")
}

func TestNewRootAtALeftAddress(t *testing.T) {
	c := deployed(t, byPath, inBucket, "db")
	c.move("db", "pg")
	c.sync()
	c.replace("pg/BUILD.bazel", "# keep: set before the move to //pg:prod", "")
	c.syncLeaving("b/db/prod to //pg:prod")
	c.write(files{"db/main.tf": inBucket + managing("other"), "db/prod.tfvars": ""})
	c.syncAsking("//db:prod", "b/db/prod")
	c.roots("db", "")
}

func TestCopyAfterAMoveOfALocalState(t *testing.T) {
	c := deployed(t, "var_files={env}.tfvars backend_config=path={env}.tfstate tfvars=name={dir}\n", onDisk, "db")
	c.move("db", "pg")
	c.sync()
	c.copy("pg", "cache")
	c.syncLeaving("db/prod.tfstate to //pg:prod")
	c.roots("cache", "tfvars", "prod name cache")
}

func TestRepeatedMoveChangesNothing(t *testing.T) {
	c := deployed(t, "var_files={env}.tfvars backend_config=key=old/{path}/{env}\n", inBucket, "db")
	c.replace("BUILD.bazel", "old/", "")
	c.sync()
	for range 2 {
		c.sync("//db:prod=//db:prod")
		c.roots("db", "backend_config", "prod key old/db/prod")
	}
}

func TestEditedEntryGivesNoOtherVariable(t *testing.T) {
	c := deployed(t, "tfvars=name={dir} "+byPath, inBucket, "db")
	c.replace("tf_inventory.json", `"name":"db"`, `"name":"db","vault_addr":"https://other.example"`)
	c.remove("db/BUILD.bazel")
	c.mentions(c.sync(), "vault_addr")
	c.roots("db", "tfvars", "prod name db")
}
