package tgcache

import (
	"context"
	"encoding/json"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/git"
)

// formerTag returns an annotated tag from a committed lock file of generation 17, or nil. Its ID authenticates it. A server forgets a tag
// that has moved, and the units that are named after it must not lose their local states when a lock removes it from that file.
func (c Cache) formerTag(id string) []byte {
	const name = "MODULE.bazel.lock"
	head, _ := git.At(c.Checkout, "HEAD")
	if head == nil {
		return nil
	}
	head.IsOffline = true
	ctx := context.Background()
	for _, revision := range append([]*git.Revision{head}, head.BeforeEditsOf(ctx, name, `"tag_object"`)...) {
		text, _ := revision.Read(ctx, name) // a shallow or partial clone may lack it
		extensions, _ := lockfile.ParseExtensions(name, text)
		for _, facts := range extensions.Facts {
			for _, raw := range facts {
				var calls fact.ModuleCalls
				if json.Unmarshal(raw, &calls) != nil || calls.Template == nil || calls.Template.Tag == nil {
					continue
				}
				if objects, _ := module.PackGitObjects(calls.Template.Commit, calls.Template.Tag); objects.Head == id {
					return calls.Template.Tag
				}
			}
		}
	}
	return nil
}
