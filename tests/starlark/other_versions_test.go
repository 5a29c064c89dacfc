package starlark_test

import (
	"fmt"
	"testing"

	"rules_tf_mirror/tests/starlark/fakebazel"
)

// with_mirror gets each other version once, also one that is unavailable, so that the default does not stand in for it.
func TestFurtherPrograms(t *testing.T) {
	t.Parallel()
	further := func(e *evaluation) (found []string) {
		e.serve = func(string) (string, bool) { return "list", true }
		e.tools = answerTools(map[string]string{"~> 2": "unresolved", "1.8.0": "unsigned"})
		for _, program := range e.run().hub()["further_programs"].(l) {
			forWindows := program.(m)["programs"].(m)["windows_amd64"].(m)
			found = append(found, fmt.Sprintf("%v|%v|%v", program.(m)["version"], forWindows["file"], forWindows["missing"]))
		}
		return found
	}
	tag := m{"platforms": twoPlatforms, "version": "~> 1.11", "other_versions": l{"1.9.5", "1.11.0", "~> 2", "1.8.0"}}
	want := []string{"1.9.5|terraform.exe|", "|<nil>|unresolved", "1.8.0|<nil>|unsigned"}
	same(t, "programs", want, further(&evaluation{t: t, tag: tag}))

	local := fakebazel.Module{Root: true, Tags: map[string][]m{"download": {tag}, "local": {{"terraform": "//tools:terraform"}}}}
	same(t, "programs under tf.local", 0, len(further(&evaluation{t: t, modules: []fakebazel.Module{local}})))
}
