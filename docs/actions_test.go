package docs_test

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Readers copy from several pages into one workflow. Test data keeps the workflows that users have copied from earlier manuals.
func TestOneVersionOfEachAction(t *testing.T) {
	t.Parallel()
	use := regexp.MustCompile(`uses: (actions/[\w-]+)\S*@(?:[0-9a-f]{40} # )?(v\d+)`)
	examples := map[string]map[string]string{} // by action, a file for each major version
	for _, path := range repositoryFiles(t) {
		isWorkflowOrPage := slices.Contains([]string{".md", ".yaml", ".yml"}, filepath.Ext(path))
		if !isWorkflowOrPage || strings.Contains(path, "testdata") {
			continue
		}
		for _, match := range use.FindAllStringSubmatch(read(t, path), -1) {
			action, major := match[1], match[2]
			if examples[action] == nil {
				examples[action] = map[string]string{}
			}
			examples[action][major] = path
		}
	}
	if examples["actions/checkout"] == nil {
		t.Error("found no use of actions/checkout")
	}
	for action, majors := range examples {
		if len(majors) != 1 {
			t.Errorf("want one major version of %s, found %v", action, majors)
		}
	}
}
