package root

import (
	"errors"
	"os"
	"testing"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/serve/checkout/staleness"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

func TestDeletedLockfileStopsOnlyPlans(t *testing.T) {
	const extension = "@@rules_tf_mirror+//tf:extensions.bzl%tf_repositories"
	p := withTerraform(t)
	outputBase := p.top
	p.top += "/execroot"
	p.must(fsutil.Save(p.top+"/prod.params.json", "{}"), fsutil.Save(outputBase+"/DO_NOT_BUILD_HERE", p.checkout))
	p.write("MODULE.bazel.lock", `{"facts": {"`+extension+`": {"signer/acme.dev/acme/widget": {}}}}`)
	runGit := func(args ...string) {
		_, err := git.Runner{Dir: p.checkout}.Run(p.Context(), args...)
		p.must(err)
	}
	expect := func(want error, args ...string) {
		p.Helper()
		if code, out, err := p.run(args...); !errors.Is(err, want) || want == nil && code != 0 {
			p.Fatalf("%s: exit code %d and error %v, want the error %v\n%s", args, code, err, want, out)
		}
	}
	runGit("init", "--template=")
	runGit("add", ".")
	runGit("commit", "-m", "a")
	expect(nil, "apply", "-auto-approve")

	id, err := lockfile.ParseID(extension)
	p.must(err, os.Remove("MODULE.bazel.lock"))
	lockfile.NoteIfMissing(p.Context(), p.checkout+"/MODULE.bazel.lock", id, outputBase+"/modextwd/tf_repositories")
	for _, command := range []string{"plan", "apply", "destroy"} {
		expect(staleness.ErrLockfileDeleted, command)
	}
	expect(nil, "state", "list")
	runGit("restore", "MODULE.bazel.lock")
	expect(nil, "plan")
}
