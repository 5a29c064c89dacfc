package tgcache

import (
	"context"
	"encoding/json"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/git"
)

// formerTag returns the annotated tag object with this ID, or nil. It looks in the MODULE.bazel.lock of HEAD and of earlier commits, since
// generation 17 of that file has stored such objects. The ID authenticates the object. It runs Git offline, and skips the commits that the
// clone lacks.
//
// A server forgets a tag that has moved. The copies that are named after that tag must not lose their local states when the lock target
// removes the object from the file.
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
