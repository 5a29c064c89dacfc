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

func TestEntryStaysAsLongAsItsRule(t *testing.T) {
	t.Run("renamed in the rule", func(t *testing.T) {
		c := deployed(t, byPath, inBucket, "db")
		c.replace("db/BUILD.bazel", `name = "prod"`, `name = "production"`)
		c.move("db/prod.tfvars", "db/production.tfvars")
		c.sync()
		c.deleteRoot("db", "production")
		c.syncLeaving("b/db/prod to //db:production")
	})
	t.Run("renamed in two syncs", func(t *testing.T) {
		c := deployed(t, byPath, inBucket, "db")
		c.remove("db/prod.tfvars")
		c.syncLeaving()
		c.reported()
		c.write(files{"db/production.tfvars": ""})
		c.syncLeaving("b/db/prod to //db:production")
		c.deleteRoot("db", "prod")
		c.sync("//db:prod=//db:production")
		c.hasLeft("b/db/production to //db:production")
		c.roots("db", "backend_config", "production key db/prod")
	})
	t.Run("moved away from the directive", func(t *testing.T) {
		c := newCheckout(t, files{"s/BUILD.bazel": directive + byPath, "s/db/main.tf": inBucket + managing("db"), "s/db/prod.tfvars": ""})
		c.sync()
		c.move("s/db", "u/pg")
		c.sync()
		c.write(files{"u/BUILD.bazel": directive + byPath})
		c.deleteRoot("u/pg", "prod")
		c.syncLeaving("b/db/prod to //u/pg:prod")
	})
}

func TestMoveWithABrokenBuildFile(t *testing.T) {
	c := deployed(t, byPath, inBucket, "db")
	c.move("db", "pg")
	text := c.read("pg/BUILD.bazel")
	c.write(files{"pg/BUILD.bazel": text + "unfinished(", "app/main.tf": inBucket + managing("app"), "app/prod.tfvars": ""})
	c.sync()
	c.write(files{"pg/BUILD.bazel": text})
	c.syncLeaving()
	c.roots("pg", "backend_config", "prod key db/prod")
}

func TestNewRootInThePlaceOfOneThatMayHaveMoved(t *testing.T) {
	c := deployed(t, byPath, inBucket, "db")
	c.move("db", "pg")
	c.remove("pg/BUILD.bazel")
	c.syncLeaving("b/db/prod to //pg:prod")
	c.write(files{"db/main.tf": inBucket + managing("other"), "db/prod.tfvars": ""})
	c.syncAsking("//db:prod", "b/db/prod", "--moved=//db:prod=//db:prod")
	c.roots("db", "")
	c.hasLeft("b/db/prod to //pg:prod")

	c.sync("//db:prod=//db:prod")
	c.roots("db", "backend_config", "prod key db/prod")
}

func TestNewRootInThePlaceOfAMovedLocalState(t *testing.T) {
	c := newCheckout(t, files{"BUILD.bazel": "", "db/main.tf": onDisk + managing("db"), "app/main.tf": onDisk + managing("app")})
	c.sync()
	c.move("db", "pg")
	c.sync()
	c.copy("app", "db")
	c.syncLeaving("db/terraform.tfstate to //pg:tf")
	c.move("db", "other")
	c.syncLeaving("db/terraform.tfstate to //other:tf //pg:tf")
}

func TestLeftKeyOfAnotherAccount(t *testing.T) {
	c := deployed(t, "var_files={env}.tfvars backend_config=key={dir}/{env}\n", partial, "eu/db", "us/db")
	c.write(files{"eu/db/staging.tfvars": ""})
	c.sync()
	c.remove("eu/db/staging.tfvars")
	c.deleteRoot("eu/db", "staging")
	c.sync()
	c.write(files{"us/db/staging.tfvars": ""})
	c.sync()
	c.roots("us/db", "backend_config", "prod key db/prod", "staging key db/staging")
}

func TestRetiredRuleNamesNoLaterRoot(t *testing.T) {
	c := deployed(t, byPath, inBucket, "db")
	c.write(files{"db/dev.tfvars": ""})
	c.sync()
	c.remove("db/dev.tfvars")
	c.syncLeaving("b/db/dev to //db:prod")
	c.write(files{"app/main.tf": inBucket + managing("db"), "app/prod.tfvars": ""})
	c.syncLeaving("b/db/dev to //db:prod")

	c.write(files{"db/dev.tfvars": ""})
	c.syncLeaving()
	c.roots("db", "backend_config", "prod key db/prod", "dev key db/dev")
}

func TestMoveAwayFromTheDirectiveBesideANewRoot(t *testing.T) {
	c := newCheckout(t, files{"s/BUILD.bazel": directive + byPath, "s/db/main.tf": inBucket + managing("db"), "s/db/prod.tfvars": ""})
	c.sync()
	c.move("s/db", "u/pg")
	c.write(files{"s/app/main.tf": inBucket + managing("app"), "s/app/prod.tfvars": ""})
	c.sync()
	c.write(files{"u/BUILD.bazel": directive + byPath})
	c.deleteRoot("u/pg", "prod")
	c.syncLeaving("b/db/prod to //s/app:prod //u/pg:prod")
}

func TestMoveThatChangesNoRuleBesideANewEnvironment(t *testing.T) {
	c := deployed(t, "var_files={env}.tfvars backend_config=key=fixed/{env}\n", inBucket, "db")
	c.move("db", "pg")
	c.write(files{"db/main.tf": inBucket + managing("other"), "db/staging.tfvars": ""})
	c.syncLeaving()
	c.roots("pg", "backend_config", "prod key fixed/prod")
	c.roots("db", "backend_config", "staging key fixed/staging")
}

func TestRetiredRuleMovesAndComesBack(t *testing.T) {
	c := deployed(t, "tfvars=name={dir} "+byPath, inBucket, "db")
	c.write(files{"db/dev.tfvars": ""})
	c.sync()
	c.remove("db/dev.tfvars")
	c.sync()
	c.move("db", "pg")
	c.sync()
	c.write(files{"pg/dev.tfvars": ""})
	c.syncLeaving()
	c.roots("pg", "backend_config", "prod key db/prod", "dev key db/dev")
	c.roots("pg", "tfvars", "prod name db", "dev name db")
}

func TestNewRootAtALeftKeyWithoutABucket(t *testing.T) {
	c := deployed(t, byPath, partial, "db")
	c.move("db", "pg")
	c.sync()
	c.replace("pg/BUILD.bazel", "# keep: set before the move to //pg:prod", "")
	c.sync()
	c.write(files{"db/main.tf": partial + managing("other"), "db/prod.tfvars": ""})
	c.syncAsking("//db:prod", "db/prod")
	c.roots("db", "")
}
