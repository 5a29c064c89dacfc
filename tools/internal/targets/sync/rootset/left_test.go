package rootset_test

import (
	"bytes"
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/targets/model/inventory"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

// withDev returns a committed workspace whose modules have dev and prod.
func withDev(t *testing.T, modules ...string) *Checkout {
	c := Deployed(t, ByPath, InBucket, modules...)
	for _, dir := range modules {
		c.Write(Files{dir + "/dev.tfvars": ""})
	}
	c.Sync()
	c.Commit()
	return c
}

func retire(c *Checkout, dir, env string) {
	c.Remove(dir + "/" + env + ".tfvars")
	c.DeleteRoot(dir, env)
}

// Two branches each retire an environment, and someone deletes the markers of the conflict.
func TestBothSidesOfAConflictAreKept(t *testing.T) {
	reformat := func(c *Checkout) {
		var text bytes.Buffer
		Check(c.T, json.Indent(&text, []byte(c.Read(inventory.FileName)), "", "\t"))
		c.Write(Files{inventory.FileName: text.String()})
	}
	for name, history := range map[string]struct {
		flag         string
		reformats    bool
		keepsMarkers bool
		commits      int
	}{
		"not committed":       {flag: "--no-ff"},
		"merge commit":        {flag: "--no-ff", commits: 1},
		"a commit later":      {flag: "--no-ff", commits: 2},
		"squashed":            {flag: "--squash", commits: 1},
		"with its markers":    {flag: "--squash", commits: 1, keepsMarkers: true},
		"another tool's form": {flag: "--no-ff", commits: 1, reformats: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := withDev(t, "api", "app", "net")
			retire(c, "api", "dev")
			commit := func() {
				if c.Sync(); history.reformats {
					reformat(c)
				}
				c.Commit()
			}
			commit()
			c.Git("branch", "base")
			for _, dir := range []string{"app", "net"} {
				c.Git("checkout", "-b", dir, "base")
				retire(c, dir, "dev")
				commit()
			}
			if c.TryGit("-c", "merge.conflictStyle=merge", "merge", history.flag, "app") == nil {
				t.Fatal("the merge has no conflict")
			}
			markers := regexp.MustCompile(`(?m)^(<{7}|={7}|>{7}).*\n`)
			if !history.keepsMarkers {
				c.Write(Files{inventory.FileName: markers.ReplaceAllString(c.Read(inventory.FileName), "")})
			}
			for range history.commits {
				c.Commit()
			}
			c.ExpectOutOfDate(inventory.FileName)
			c.SyncLeaving("b/api/dev to //api:prod", "b/app/dev to //app:prod", "b/net/dev to //net:prod")
			if history.commits > 0 {
				c.Reported()
				c.Mentions(c.Sync(), "!/dev") // nor does the next sync, before the repair is committed
			} else {
				c.Reported("b/app/dev")
			}
			_, err := inventory.Parse([]byte(c.Read(inventory.FileName)))
			Check(t, err)
		})
	}
}

func TestSearchAndReplaceIsNoticed(t *testing.T) {
	c := withDev(t, "db")
	retire(c, "db", "dev")
	c.Sync()
	c.Commit()
	c.Move("db", "pg")
	for _, name := range []string{"pg/BUILD.bazel", inventory.FileName} {
		c.Write(Files{name: strings.ReplaceAll(c.Read(name), "db", "pg")})
	}
	c.Mentions(c.Sync(), "b/db/prod", "b/db/dev", "git checkout HEAD -- "+inventory.FileName)

	c.Git("checkout", "HEAD", "--", inventory.FileName)
	c.Mentions(c.Sync(), "--moved=//db:prod=//pg:prod")
	c.Mentions(c.Sync("//db:prod=//pg:prod"), "!git checkout")
	c.Roots("pg", "backend_config", "prod key db/prod")
}

func TestNewRootLearnsOfALeftState(t *testing.T) {
	c := withDev(t, "db")
	retire(c, "db", "dev")
	c.Sync()
	c.Commit()
	c.Move("db", "pg")
	c.Write(Files{"web/main.tf": InBucket, "web/prod.tfvars": ""})
	c.Mentions(c.Sync(), "!b/db/dev") // neither root has to answer anew
	c.Commit()

	c.Write(Files{"pg/qa.tfvars": ""})
	for range 2 {
		c.Mentions(c.Sync(), "//pg:qa", "--moved=//db:dev=//pg:qa", `abandoned_states = ["b/db/dev"]`)
	}
	c.Commit()
	c.Mentions(c.Sync(), "!b/db/dev")
}

// The left state also names the stack that was added when the environment was removed.
func TestEnvironmentReturnsToItsAddress(t *testing.T) {
	for name, history := range map[string]struct {
		retired []string
		added   string
	}{
		"another has stayed":        {[]string{"dev"}, "dev"},
		"none has its name instead": {[]string{"dev", "prod"}, "live"},
	} {
		t.Run(name, func(t *testing.T) {
			c := withDev(t, "db")
			for _, env := range history.retired {
				retire(c, "db", env)
			}
			c.Write(Files{"web/main.tf": InBucket, "web/" + history.added + ".tfvars": ""})
			c.Sync()
			c.Commit()
			for _, env := range history.retired {
				c.Write(Files{"db/" + env + ".tfvars": ""})
			}
			c.SyncLeaving()
			c.ExpectKeys("db", map[string]string{"dev": "db/dev", "prod": "db/prod"})
		})
	}
}

// db has moved without its BUILD file. That the new db has another environment too does not give it the old state.
func TestNewDirectoryIsNoReturningEnvironment(t *testing.T) {
	c := Deployed(t, ByPath, InBucket, "db")
	c.Move("db", "pg")
	c.Remove("pg/BUILD.bazel")
	c.Sync()
	c.Write(Files{"db/main.tf": InBucket + Managing("other"), "db/prod.tfvars": "", "db/qa.tfvars": ""})
	c.SyncAsking("//db:prod", "b/db/prod")
	c.Roots("db", "", "qa")
}
