//go:build unix

package roots

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"strings"
)

// testStoredInventory runs the workspace that format generation 6 left. It has its own MODULE.bazel and its own Git history.
func testStoredInventory(m monorepo) {
	s := restoreCheckout(m, "30ef2001")
	s.sh(0, "git update-index --skip-worktree .bazelversion") // it is not restored, so that any Bazel will do
	s.sh(0, "mkdir ../plugins")                               // the user's plugin cache, which with_mirror has left empty
	s.sh(0, "bazel run //:sync -- --check; git diff --exit-code")
	run := func(name string, test func(stored)) { s.run(name, func(m monorepo) { test(stored{m, s.server}) }) }
	run("plans", testStoredGlobPlans)
	run("with_mirror", testStoredMirror)

	// Sync may give the inventory another layout, but keeps all that it says, and every other file.
	inventory := s.inventory()
	s.expectSyncKeeps("bazel run //:sync", "tf_inventory.json")
	s.equal(s.inventory(), inventory)
	s.sh(0, "git checkout -q tf_inventory.json")
	run("left states", testStoredLeftStates)
	run("question", testStoredClaim)
}

// inventory returns what the file says, without the versions of its roots, which sync drops if a record has them.
func (s stored) inventory() (content map[string]any) {
	s.must(json.Unmarshal([]byte(s.read("tf_inventory.json")), &content))
	for _, root := range content["roots"].([]any) {
		delete(root.(map[string]any), "providers")
		delete(root.(map[string]any), "remote_modules")
	}
	return content
}

// Without -auto-approve and without input, only a saved plan can be applied. A new match of a tf_glob outdates one.
func testStoredGlobPlans(s stored) {
	s.requireStoredVersion()
	want := s.allInputs()
	const plans = ".bazel-tf/stacks+jobs+prod/plans"
	s.sh(0, "cp -pR "+plans+" ../saved; echo c1 >code/nested/c.py")
	s.refuses("bazel run //stacks/jobs:prod -- apply")
	s.equal(s.allInputs(), want)

	s.sh(0, "rm -rf code/nested/c.py "+plans+"; mv ../saved "+plans) // the refusal has dropped the stale plan
	s.sh(0, "bazel run //stacks/jobs:prod -- apply; bazel run //stacks/postgres:prod -- apply")
	maps.Copy(want, map[string]string{
		"http://state.example.test/jobs-prod": "a2 b1",
		"http://state.example.test/db-prod":   " db-prod-flag", // null_resource has no input
	})
	s.equal(s.allInputs(), want)
}

// In a new clone, only the inventory knows that staging and web must not start from an empty state, and which address stage had.
func testStoredLeftStates(s stored) {
	s.sh(0, "rm -r .bazel-tf")
	for root, former := range map[string]string{"app:staging": "app-stage", "web:prod": "web-prod"} {
		s.equal(strings.Contains(s.refuses("bazel run //stacks/"+root+" -- plan"), "http://state.example.test/"+former), true)
	}
	s.sh(0, `bazel run //:sync -- --moved=//stacks/app:stage=//stacks/app:staging
		bazel run //stacks/app:staging -- plan -detailed-exitcode`)
}

// A directory was copied and moved in one change, and sync fails until it is told which of the two has the state.
func testStoredClaim(s stored) {
	s.sh(0, "git checkout -qf question")
	s.sh(2, "bazel run //:sync")
	s.sh(0, "bazel run //:sync -- --moved=//stacks/shop=//stacks/store")
	for dir, key := range map[string]string{"store": "shop-prod", "cart": "cart-prod"} {
		s.equal(strings.Contains(s.read("stacks/"+dir+"/BUILD.bazel"), "http://state.example.test/"+key), true)
	}
}

// The stored links lead into a cache of Bazel that is gone. init replaces them, and the plan that was saved with them still applies.
func testStoredMirror(s stored) {
	s.requireStoredVersion()
	s.sh(0, "bazel run @tf_toolchains//:with_mirror -- sh -ec 'cd plain; terraform init; terraform apply tfplan'")
	s.equal(s.inputs(s.read("plain/terraform.tfstate")), " plain-flag")

	if runtime.GOOS == "linux" { // elsewhere, the user's cache has another place
		testStoredChecksums(s)
	}
}

// The name of a stored checksum holds for a restored copy of a package too, whatever that contains. So the checksum is computed once more,
// and kept under a name that holds only for the very files. The stored entry stays, for checkouts with earlier rules.
func testStoredChecksums(s stored) {
	const (
		checked = "../.cache/rules_tf_mirror/checked-h1/"
		right   = "h1:9J5EZsVWBi8HinwU93/tUA2Ucjqo8semfho12AOLvtg=" // as stored for null 3.2.0
		wrong   = "h1:zl87KbETZCDar/wsaOZhcUc/PLfyvBc2es8KIu+CG0s=" // as stored for null 3.1.0
	)
	s.sh(0, "rm "+checked+"*")
	former := checked + packageDigest(s.monorepo, "plain/.terraform/providers/registry.terraform.io/hashicorp/null/3.2.0/"+platform)
	s.write(former, wrong)

	s.sh(0, "bazel run @tf_toolchains//:with_mirror -- terraform -chdir=plain init")
	entries, _ := s.sh(0, "cat "+checked+"*")
	s.equal(strings.Count(entries, right), 1)
	s.equal(s.read(former), wrong)
}

// packageDigest is the formula of format generation 6 for a package of one file. It must not follow changes of the product.
func packageDigest(m monorepo, link string) string {
	dir, err := filepath.EvalSymlinks(m.Path(link))
	m.must(err)
	files, err := os.ReadDir(dir)
	m.must(err)
	name := files[0].Name()
	stamp := filepath.Join(dir, "../../../../../../package.json")
	return storedDigest(m, storedDigest(m, dir, map[string]string{name: storedStat(m, filepath.Join(dir, name))}), storedStat(m, stamp))
}
