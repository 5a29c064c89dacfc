package docs_test

import (
	"regexp"
	"strings"
	"testing"
)

// Readers copy from several pages into one workflow. Test data keeps the workflows that users have copied from earlier manuals.
func TestOneVersionOfCheckoutAction(t *testing.T) {
	t.Parallel()
	use := regexp.MustCompile(`actions/checkout@(?:[0-9a-f]{40} # )?(v\d+)`)
	examples := map[string]string{} // a file for each major version
	for _, path := range repositoryFiles(t) {
		isWorkflowOrPage := strings.HasSuffix(path, ".md") || strings.HasSuffix(path, ".yaml")
		if !isWorkflowOrPage || strings.Contains(path, "testdata") {
			continue
		}
		for _, match := range use.FindAllStringSubmatch(read(t, path), -1) {
			examples[match[1]] = path
		}
	}
	if len(examples) != 1 {
		t.Errorf("want one major version of actions/checkout, found %v", examples)
	}
}
