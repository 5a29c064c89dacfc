package module_test

import (
	"crypto/sha1"
	"fmt"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

func TestGitObjectsAreRecordedOnlyForStoredSources(t *testing.T) {
	w := moduletest.New(t, provider.Terraform)
	repository := w.Host("git.acme.dev").Repository("infra/catalog")
	commit := repository.Commit(registry.Files{
		"plain/terragrunt.hcl":  "",
		"stored/terragrunt.hcl": "terraform {\nsource = \"..//net\"\nupdate_source_with_cas = true\n}\n",
	})
	repository.TagAnnotated("annotated", commit).Tag("light", commit)
	nameOf := func(kind string, object []byte) string {
		if object == nil {
			return ""
		}
		return fmt.Sprintf("%x", sha1.Sum(fmt.Appendf(nil, "%s %d\x00%s", kind, len(object), object)))
	}
	for _, c := range []struct{ template, ref, commit, tag string }{
		{"plain", "annotated", "", ""},
		{"stored", "annotated", commit, repository.Object("annotated")}, // its package is recorded already
		{"stored", "light", commit, ""},
		{"stored", "main", commit, ""},
		{"stored", commit, commit, ""},
	} {
		source := "git::" + repository.URL() + "//" + c.template + "/terragrunt.hcl?ref=" + c.ref
		w.Resolve([]string{source})
		known := module.KnownVersion(w.Facts, provider.Terraform, source, "")
		known.Template.Commit = []byte("edited") // verifying reads the server's again
		w.Facts.Set(fact.ModuleCallsKey(known.Package, c.template+"/terragrunt.hcl"), known.ModuleCalls)
		w.Resolve([]string{source}, moduletest.Again)
		got := module.KnownVersion(w.Facts, provider.Terraform, source, "").Template
		if nameOf("commit", got.Commit) != c.commit || nameOf("tag", got.Tag) != c.tag {
			t.Errorf("%s has the commit %q and the tag %q", source, got.Commit, got.Tag)
		}
	}
}
