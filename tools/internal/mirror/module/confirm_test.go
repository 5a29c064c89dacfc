package module_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Without its calls, a trusted package is fetched and read. The server also delivers the commits of forks.
func TestRecordedCommitIsReadOnlyIfItsBranchHasIt(t *testing.T) {
	w := moduletest.New(t, provider.Terraform)
	repository := w.Host("git.acme.dev").Repository("infra/net")
	commit := func(name string) string { return repository.Commit(registry.Files{"main.tf": "# " + name}) }
	branch := "git::" + repository.URL() + "?ref=main"
	first, locked := commit("first"), commit("locked")
	w.Package(branch)
	commit("later")
	delete(w.Facts, fact.ModuleCallsKey(branch, ""))
	if got := w.Package(branch).Commit; got != locked {
		t.Fatalf("got commit %s, want %s", got, locked)
	}

	repository.PullRequest(locked).Reset(first)
	delete(w.Facts, fact.ModuleCallsKey(branch, ""))
	w.Refuses(branch, fact.ContentChanged, locked)
}

// A directory that has its own commit would get the files of the tag under the name of that commit.
func TestOwnCommitNeedsABranch(t *testing.T) {
	w := moduletest.New(t, provider.Terraform)
	repository := w.Host("git.acme.dev").Repository("infra/net")
	own, tip := repository.Commit(registry.Files{"main.tf": "# own"}), repository.Commit(registry.Files{"main.tf": "# tip"})
	source := module.AtCommit("git::"+repository.URL()+"?ref=stable", own)
	repository.Branch("stable", tip)
	if got := w.Package(source).Commit; got != own {
		t.Fatalf("got commit %s, want %s", got, own)
	}

	clear(w.Facts)
	repository.DeleteBranch("stable").Tag("stable", tip)
	w.Refuses(source, fact.ContentChanged, "")
}

// If providers.json has the commit of a tag and the lock file lacks its package, no checksum can reveal that the tag has moved.
func TestUnfetchedCommitMustBeThatOfItsTag(t *testing.T) {
	w := moduletest.New(t, provider.Terraform)
	repository := w.Host("git.acme.dev").Repository("infra/net")
	locked, other := repository.Commit(registry.Files{"main.tf": "# locked"}), repository.Commit(registry.Files{"main.tf": "# other"})
	source := "git::" + repository.URL() + "?ref=v1"
	recordOnlyTheCommit := func() {
		clear(w.Facts)
		w.Facts.Set(fact.ModulePackageKey(source), fact.ModulePackage{Commit: locked})
	}
	repository.Tag("v1", locked)
	recordOnlyTheCommit()
	if got := w.Package(source); got.Commit != locked || got.Content == "" {
		t.Fatalf("got %+v, want the files of %s", got, locked)
	}

	repository.DeleteTag("v1").Tag("v1", other)
	recordOnlyTheCommit()
	w.Refuses(source, fact.ContentChanged, other)
}

// A remote helper may send cloud credentials to whatever a source names.
func TestCallOfATemplateStartsARemoteHelperOnlyIfConfirmed(t *testing.T) {
	w := moduletest.New(t, provider.Terraform)
	const called, file = "git::cloud::xx://net", "unit/terragrunt.hcl"
	repository := w.Host("git.acme.dev").Repository("infra/catalog")
	repository.Tag("v1.0.0", repository.Commit(registry.Files{"main.tf": "", file: `terraform { source = "` + called + `" }`}))
	catalog := "git::" + repository.URL() + "?ref=v1.0.0"
	w.Package("git::" + repository.URL() + "//" + file + "?ref=v1.0.0")
	calls, _, err := w.Facts.ModuleCalls(catalog, file, w.Tool)
	must(t, err)
	genuine := fact.TemplateRecord{Key: fact.ModuleCallsKey(catalog, file), Digest: calls.Template.Sum()}

	for name, c := range map[string]struct {
		second fact.TemplateRecord
		want   fact.Kind
	}{
		"genuine":           {second: genuine},
		"another text":      {fact.TemplateRecord{Key: genuine.Key, Digest: new(fact.Template).Sum()}, fact.ContentChanged},
		"no template":       {fact.TemplateRecord{Key: fact.ModuleCallsKey(catalog, "")}, fact.ContentChanged},
		"missing directory": {fact.TemplateRecord{Key: fact.ModuleCallsKey(catalog, "gone/"+file), Digest: genuine.Digest}, fact.NotFound},
	} {
		ran := filepath.Join(t.TempDir(), "ran")
		addProgram(w, "git-remote-cloud", fmt.Sprintf(`touch %q; exec git remote-https "$1" %s`, ran, repository.URL()))
		clear(w.Facts)
		err := w.Resolve([]string{called}, func(o *module.Options) {
			o.Calls[0].Origin = &fact.StackOrigin{Templates: []fact.TemplateRecord{genuine, c.second}}
		}).Answers[0].Err
		isConfirmed := c.want == ""
		if (err == nil) != isConfirmed || err != nil && fact.KindOf(err) != c.want || fsutil.Exists(ran) != isConfirmed {
			t.Errorf("%s: got %v, want %q; the helper has run: %t", name, err, c.want, fsutil.Exists(ran))
		}
	}
}
