//go:build unix

package main

import (
	"fmt"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// An upgrade of demo rewrites the file of a plain init. The entry of the other provider keeps its hashes, with one platform's h1:.
func TestPlainToolAcceptsARewrittenLockFile(t *testing.T) {
	t.Parallel()
	const otherPlatform, lockFile = "freebsd_amd64", upgradedDir + "/" + stage.LockFile
	for _, tool := range []string{"terraform", "tofu"} {
		t.Run(tool, func(t *testing.T) {
			t.Parallel()
			c := newLayoutCell(t, layout{shape: "root-own", features: tool})
			c.morePlatforms = []string{otherPlatform}
			release := func(name, version string) {
				v := c.reg.Host(host).Provider("acme/"+name).Version(version, []string{hostPlatform, otherPlatform}).Protocols("6.0").Key(rsaKey())
				v.Zip(hostPlatform).Files(registry.File{Name: v.ExecutableName(), Mode: 0o755, Content: []byte(scriptFor(testtools.Provider(t)))})
			}
			hashesOfOther := func() string {
				file, err := lockfile.ReadDependencyLock(c.path(lockFile), c.tool)
				c.must(err)
				address, err := provider.ParseAddress(sourceNamed("other"), c.tool)
				c.must(err)
				entry, _ := file.Find(address)
				return fmt.Sprint(entry.Hashes)
			}
			release("demo", "1.0.0")
			release("other", "1.0.0")
			c.initialize()
			c.write(upgradedDir+"/main.tf", revealing("dev", "demo", "~> 1.0", "other", "~> 1.0"))
			c.runPlain(upgradedDir, tool, "init")
			c.git("add", "--force", lockFile)
			c.commit()
			c.lockAndCommit(newSigner)
			before := hashesOfOther()

			release("demo", "1.1.0")
			c.runLock(nil, "--upgrade="+sourceNamed("demo"))
			c.commit()
			c.expectSettled(nil)
			c.expectLocked(lockFile, "demo:1.1.0 other:1.0.0")
			c.expectSame("hashes of the other provider", before, hashesOfOther())

			c.git("clean", "-dffX")
			c.runPlain(upgradedDir, tool, "init", "-lockfile=readonly")
			c.runPlain(upgradedDir, tool, "plan") // a missing h1: hash would fail only here
			c.expectSame("changes of init", "", c.git("diff"))
		})
	}
}
