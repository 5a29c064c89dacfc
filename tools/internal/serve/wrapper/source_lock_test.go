//go:build unix

package wrapper_test

import "testing"

// Terragrunt's copy has the lock file of a remote source, and the unit has none.
func TestLockFileOfARemoteSourceSelectsNothingWithoutGit(t *testing.T) {
	w := terraformCheckout(t)
	w.write("main.tf", oneFile)
	w.want(0, "init", "init")
	ofSource := w.read(lockFile)
	w.remove(lockFile)
	w.remove("main.tf")
	w.write("terragrunt.hcl", "terraform {\n  source = \"git::https://git.example.com/app.git?ref=v1\"\n}\n")
	w.pull(newer)
	w.remove("../.git")

	inCopy := w.in("repo/live/.terragrunt-cache/a/b")
	inCopy.write("main.tf", oneFile)
	inCopy.write(lockFile, ofSource)
	if inCopy.want(0, "init", "init"); inCopy.lockedDemo() != newer {
		t.Errorf("the copy has demo %s, want the locked %s", inCopy.lockedDemo(), newer)
	}
}
