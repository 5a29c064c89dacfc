package rootset_test

import (
	"testing"

	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

// These changes have a sync in their middle, when the code is broken or only half moved.

func TestSwapWithABrokenModule(t *testing.T) {
	c := Deployed(t, ByPath, InBucket, "a", "b")
	c.Move("a", "swap")
	c.Move("b", "a")
	c.Move("swap", "b")
	c.Write(Files{"a/broken.tf": `module "m" { source = "../nowhere" }`})
	c.Sync()
	c.Remove("a/broken.tf")
	c.SyncLeaving()
	c.Roots("a", "backend_config", "prod key b/prod")
	c.Roots("b", "backend_config", "prod key a/prod")
}

func TestMoveWithABrokenModuleInItsPlace(t *testing.T) {
	c := Deployed(t, ByPath, InBucket, "db")
	c.Move("db", "legacy")
	c.Write(Files{"db/main.tf": InBucket + "unfinished(", "db/prod.tfvars": ""})
	c.SyncAsking("//db:prod=//legacy:prod")
	c.Sync("db=legacy")
	c.Write(Files{"db/main.tf": InBucket + Managing("other")})
	c.SyncAsking("//db:prod", "//legacy:prod")
	c.Roots("db", "")
	c.Roots("legacy", "backend_config", "prod key db/prod")
}

func TestCopyWhoseOriginalIsDeletedLater(t *testing.T) {
	c := Deployed(t, ByPath, InBucket, "db", "app")
	c.Copy("db", "pg")
	c.SyncLeaving()
	c.Remove("db")
	c.SyncLeaving("b/db/prod to //pg:prod")
}

func TestNewRootAtALeftAddress(t *testing.T) {
	c := Deployed(t, ByPath, InBucket, "db")
	c.Move("db", "pg")
	c.Sync()
	c.Replace("pg/BUILD.bazel", "# keep: set before the move to //pg:prod", "")
	c.SyncLeaving("b/db/prod to //pg:prod")
	c.Write(Files{"db/main.tf": InBucket + Managing("other"), "db/prod.tfvars": ""})
	c.SyncAsking("//db:prod", "b/db/prod")
	c.Roots("db", "")
}

func TestCopyAfterAMoveOfALocalState(t *testing.T) {
	c := Deployed(t, "var_files={env}.tfvars backend_config=path={env}.tfstate tfvars=name={dir}\n", OnDisk, "db")
	c.Move("db", "pg")
	c.Sync()
	c.Copy("pg", "cache")
	c.SyncLeaving("db/prod.tfstate to //pg:prod")
	c.Roots("cache", "tfvars", "prod name cache")
}

func TestRepeatedMoveChangesNothing(t *testing.T) {
	c := Deployed(t, "var_files={env}.tfvars backend_config=key=old/{path}/{env}\n", InBucket, "db")
	c.Replace("BUILD.bazel", "old/", "")
	c.Sync()
	for range 2 {
		c.Sync("//db:prod=//db:prod")
		c.Roots("db", "backend_config", "prod key old/db/prod")
	}
}

func TestEditedEntryGivesNoOtherVariable(t *testing.T) {
	c := Deployed(t, "tfvars=name={dir} "+ByPath, InBucket, "db")
	c.Replace("tf_inventory.json", `"name":"db"`, `"name":"db","vault_addr":"https://other.example"`)
	c.Remove("db/BUILD.bazel")
	c.Mentions(c.Sync(), "vault_addr")
	c.Roots("db", "tfvars", "prod name db")
}

func TestEntryStaysAsLongAsItsRule(t *testing.T) {
	t.Run("renamed in the rule", func(t *testing.T) {
		c := Deployed(t, ByPath, InBucket, "db")
		c.Replace("db/BUILD.bazel", `name = "prod"`, `name = "production"`)
		c.Move("db/prod.tfvars", "db/production.tfvars")
		c.Sync()
		c.DeleteRoot("db", "production")
		c.SyncLeaving("b/db/prod to //db:production")
	})
	t.Run("renamed in two syncs", func(t *testing.T) {
		c := Deployed(t, ByPath, InBucket, "db")
		c.Remove("db/prod.tfvars")
		c.SyncLeaving()
		c.Reported()
		c.Write(Files{"db/production.tfvars": ""})
		c.SyncLeaving("b/db/prod to //db:production")
		c.DeleteRoot("db", "prod")
		c.Sync("//db:prod=//db:production")
		c.HasLeft("b/db/production to //db:production")
		c.Roots("db", "backend_config", "production key db/prod")
	})
	t.Run("moved away from the directive", func(t *testing.T) {
		c := NewCheckout(t, Files{"s/BUILD.bazel": Directive + ByPath, "s/db/main.tf": InBucket + Managing("db"), "s/db/prod.tfvars": ""})
		c.Sync()
		c.Move("s/db", "u/pg")
		c.Sync()
		c.Write(Files{"u/BUILD.bazel": Directive + ByPath})
		c.DeleteRoot("u/pg", "prod")
		c.SyncLeaving("b/db/prod to //u/pg:prod")
	})
}

func TestMoveWithABrokenBuildFile(t *testing.T) {
	c := Deployed(t, ByPath, InBucket, "db")
	c.Move("db", "pg")
	text := c.Read("pg/BUILD.bazel")
	c.Write(Files{"pg/BUILD.bazel": text + "unfinished(", "app/main.tf": InBucket + Managing("app"), "app/prod.tfvars": ""})
	c.Sync()
	c.Write(Files{"pg/BUILD.bazel": text})
	c.SyncLeaving()
	c.Roots("pg", "backend_config", "prod key db/prod")
}

func TestNewRootInThePlaceOfOneThatMayHaveMoved(t *testing.T) {
	c := Deployed(t, ByPath, InBucket, "db")
	c.Move("db", "pg")
	c.Remove("pg/BUILD.bazel")
	c.SyncLeaving("b/db/prod to //pg:prod")
	c.Write(Files{"db/main.tf": InBucket + Managing("other"), "db/prod.tfvars": ""})
	c.SyncAsking("//db:prod", "b/db/prod", "--moved=//db:prod=//db:prod")
	c.Roots("db", "")
	c.HasLeft("b/db/prod to //pg:prod")

	c.Sync("//db:prod=//db:prod")
	c.Roots("db", "backend_config", "prod key db/prod")
}

func TestNewRootInThePlaceOfAMovedLocalState(t *testing.T) {
	c := NewCheckout(t, Files{"BUILD.bazel": "", "db/main.tf": OnDisk + Managing("db"), "app/main.tf": OnDisk + Managing("app")})
	c.Sync()
	c.Move("db", "pg")
	c.Sync()
	c.Copy("app", "db")
	c.SyncLeaving("db/terraform.tfstate to //pg:tf")
	c.Move("db", "other")
	c.SyncLeaving("db/terraform.tfstate to //other:tf //pg:tf")
}

func TestLeftKeyOfAnotherAccount(t *testing.T) {
	c := Deployed(t, "var_files={env}.tfvars backend_config=key={dir}/{env}\n", Partial, "eu/db", "us/db")
	c.Write(Files{"eu/db/staging.tfvars": ""})
	c.Sync()
	c.Remove("eu/db/staging.tfvars")
	c.DeleteRoot("eu/db", "staging")
	c.Sync()
	c.Write(Files{"us/db/staging.tfvars": ""})
	c.Sync()
	c.Roots("us/db", "backend_config", "prod key db/prod", "staging key db/staging")
}

func TestRetiredRuleNamesNoLaterRoot(t *testing.T) {
	c := Deployed(t, ByPath, InBucket, "db")
	c.Write(Files{"db/dev.tfvars": ""})
	c.Sync()
	c.Remove("db/dev.tfvars")
	c.SyncLeaving("b/db/dev to //db:prod")
	c.Write(Files{"app/main.tf": InBucket + Managing("db"), "app/prod.tfvars": ""})
	c.SyncLeaving("b/db/dev to //db:prod")

	c.Write(Files{"db/dev.tfvars": ""})
	c.SyncLeaving()
	c.Roots("db", "backend_config", "prod key db/prod", "dev key db/dev")
}

func TestMoveAwayFromTheDirectiveBesideANewRoot(t *testing.T) {
	c := NewCheckout(t, Files{"s/BUILD.bazel": Directive + ByPath, "s/db/main.tf": InBucket + Managing("db"), "s/db/prod.tfvars": ""})
	c.Sync()
	c.Move("s/db", "u/pg")
	c.Write(Files{"s/app/main.tf": InBucket + Managing("app"), "s/app/prod.tfvars": ""})
	c.Sync()
	c.Write(Files{"u/BUILD.bazel": Directive + ByPath})
	c.DeleteRoot("u/pg", "prod")
	c.SyncLeaving("b/db/prod to //s/app:prod //u/pg:prod")
}

func TestMoveThatChangesNoRuleBesideANewEnvironment(t *testing.T) {
	c := Deployed(t, "var_files={env}.tfvars backend_config=key=fixed/{env}\n", InBucket, "db")
	c.Move("db", "pg")
	c.Write(Files{"db/main.tf": InBucket + Managing("other"), "db/staging.tfvars": ""})
	c.SyncLeaving()
	c.Roots("pg", "backend_config", "prod key fixed/prod")
	c.Roots("db", "backend_config", "staging key fixed/staging")
}

func TestRetiredRuleMovesAndComesBack(t *testing.T) {
	c := Deployed(t, "tfvars=name={dir} "+ByPath, InBucket, "db")
	c.Write(Files{"db/dev.tfvars": ""})
	c.Sync()
	c.Remove("db/dev.tfvars")
	c.Sync()
	c.Move("db", "pg")
	c.Sync()
	c.Write(Files{"pg/dev.tfvars": ""})
	c.SyncLeaving()
	c.Roots("pg", "backend_config", "prod key db/prod", "dev key db/dev")
	c.Roots("pg", "tfvars", "prod name db", "dev name db")
}

func TestNewRootAtALeftKeyWithoutABucket(t *testing.T) {
	c := Deployed(t, ByPath, Partial, "db")
	c.Move("db", "pg")
	c.Sync()
	c.Replace("pg/BUILD.bazel", "# keep: set before the move to //pg:prod", "")
	c.Sync()
	c.Write(Files{"db/main.tf": Partial + Managing("other"), "db/prod.tfvars": ""})
	c.SyncAsking("//db:prod", "db/prod")
	c.Roots("db", "")
}
