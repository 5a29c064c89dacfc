package buildtree_test

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	. "rules_tf_mirror/tools/internal/targets/sync/workspacetest"
)

// A plan hands back the configuration that it got, one that it has read again, or a copy of either with conflicts.
func TestSetReadConvertsEachPathOnce(t *testing.T) {
	c := NewCheckout(t, Files{
		"live/main.tf": "module \"net\" { source = \"../net\" }\nlocals { a = file(\"a.txt\") }\n", "live/a.txt": "", "net/main.tf": "",
	})
	o := buildtree.Options{Dir: c.Dir, Tool: provider.Terraform, MirrorJSON: "third_party/providers.json"}
	tree, err := buildtree.Load(c.Context(), o, &buildtree.Findings{})
	Check(t, err)
	tree.ReadModules(nil)
	d := tree.Dirs["live"]
	for _, read := range []*config.Directory{d.Read, config.ReadAll([]config.Job{d.Read.Again(nil)})[0]} {
		for _, adopted := range []*config.Directory{read.WithConflicts("live", []config.Conflict{{Text: "conflict"}}), read, read} {
			tree.SetRead(d, adopted)
			expectEqual(t, "the called directory", "net", d.Read.Local[0].Dir)
			expectEqual(t, "the file that is read", "live/a.txt", d.Read.Paths[0].Name)
			expectEqual(t, "an error has the prefix", false, strings.Contains(strings.Join(d.Read.Errors, ""), "third_party"))
		}
	}
}
