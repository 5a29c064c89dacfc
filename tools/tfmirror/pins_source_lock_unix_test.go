//go:build unix

package main

import (
	"regexp"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// Terragrunt runs the committed lock file of a local source in each unit that has none.
func TestUpgradeOfDevSparesTheLockFileThatProdRuns(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	const file = layoutSource + "/" + stage.LockFile
	c := newLayoutCell(t, layout{shape: "unit-local", features: "two"})
	expectRuns := func(dir, version string) {
		c.Helper()
		c.expectSame("providers of "+dir, []string{"demo@" + version}, c.passes(dir, append(c.mirrored(), c.command("plan")...)...).providers)
	}
	c.publishFirst()
	c.writeLayout()
	c.runPlain(layoutSource, string(c.tool), "init")
	c.git("add", "--force", file)
	c.runLock(newSigner)
	c.commit()
	expectRuns(unchangedDir, "1.0.0") // which leaves an ignored lock file in the unit

	committed, newer := c.read(file), c.releaseProviders()
	namesFile := regexp.MustCompile(regexp.QuoteMeta(file) + ".*" + upgradedDir)
	for _, flags := range [][]string{{"--upgrade", "--root=//" + upgradedDir}, {"--tree"}} {
		if output := c.runLock(namesFile, flags...); !namesFile.MatchString(output) {
			c.Errorf("%s does not warn that the file decides:\n%s", flags, output)
		}
	}
	c.expectSame(file, committed, c.read(file))
	expectRuns(unchangedDir, "1.0.0")
	expectRuns(upgradedDir, "1.0.0")

	c.git("rm", file) // as the warning advises
	c.runLock(nil)
	expectRuns(unchangedDir, "1.0.0")
	expectRuns(upgradedDir, newer)
}
