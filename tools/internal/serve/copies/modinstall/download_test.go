package modinstall_test

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// fileset() would still find them.
func TestDataFilesOfADownloadAreSetAside(t *testing.T) {
	forTools(t, func(b *bed) {
		with := registry.Files{"main.tf": "# same", "policies/admin": "admin"}
		without := registry.Files{"main.tf": "# same"}
		m := b.Host(b.Tool.DefaultHost()).Module(net)
		m.Version("1.0.0", "").Archive(with.TarGz(), 0)
		repo := b.Host("git.acme.dev").Repository("infra/base")
		repo.Branch("main", repo.Commit(with))
		branch := "git::" + repo.URL() + "?ref=main"
		b.write("main.tf", call("version", net, "")+call("first", branch, "")+call("second", branch, ""))
		b.bare("init")
		for _, key := range []string{"version", "first", "second"} {
			b.write(".terraform/modules/"+key+"/key.pem", "key")
		}

		m.Version("1.1.0", "").Archive(without.TarGz(), 0)
		repo.Branch("main", repo.Commit(without))
		b.lock(net, branch)
		b.serve(0, "init")
		for _, key := range []string{"version", "first", "second"} {
			b.wantFile(key+"/policies/admin", "")
			b.wantFile(".tfmirror-replaced/"+key+"/policies/admin", "admin")
		}
		for _, dir := range []string{".tfmirror-replaced/version", "first", "second"} {
			b.wantFile(dir+"/key.pem", "key")
		}
		b.serve(0, "init")
	})
}

func TestOnlyAnEditedDownloadIsWarnedOf(t *testing.T) {
	b := newBed(t, provider.Terraform)
	m := b.Host(b.Tool.DefaultHost()).Module(net)
	m.Version("1.0.0", "").Archive(registry.Files{"main.tf": "# old"}.TarGz(), 0)
	repo := b.Host("git.acme.dev").Repository("infra/base")
	repo.Branch("main", repo.Commit(registry.Files{"main.tf": "# old"}))
	branch := "git::" + repo.URL() + "?ref=main"
	b.write("main.tf", call("version", net, "")+call("first", branch, "")+call("second", branch, "")+call("third", branch, ""))
	b.bare("init")
	b.write(".terraform/modules/third/main.tf", "# edited")

	m.Version("1.1.0", "").Archive(registry.Files{"main.tf": "# new"}.TarGz(), 0)
	repo.Branch("main", repo.Commit(registry.Files{"main.tf": "# new"}))
	b.lock(net, branch)
	result := b.refresh()
	if got := result.Warnings; len(got) != 1 || !strings.Contains(got[0], "third") {
		t.Errorf("the warnings are %q, want one about third", got)
	}
	if aside := filepath.Join(".tfmirror-replaced", "version"); !strings.Contains(strings.Join(result.Changes, "\n"), aside) {
		t.Errorf("the changes are %q, want one that names %s", result.Changes, aside)
	}
	for _, key := range []string{"version", "first", "second", "third"} {
		b.wantFile(key+"/main.tf", "# new")
	}
}

// The package of a directory's own commit has another name than the source of its calls, only one of which has a .git.
func TestDataFilesOfADownloadAreSetAsideForAnOwnCommit(t *testing.T) {
	b := newBed(t, provider.Terraform)
	repo := b.Host("git.acme.dev").Repository("infra/base")
	repo.Branch("main", repo.Commit(registry.Files{"main.tf": "# same", "policies/admin": "admin"}))
	branch := "git::" + repo.URL() + "?ref=main"
	b.write("main.tf", call("first", branch, "")+call("second", branch, ""))
	b.bare("init")

	repo.Branch("main", repo.Commit(registry.Files{"main.tf": "# same"}))
	b.lock(branch)
	pkg := &b.mirror.Modules[0]
	recordstest.Write(t, b.path("."), recordstest.Module(pkg.Source, pkg.Package.Commit))
	pkg.Source = module.AtCommit(pkg.Source, pkg.Package.Commit)
	b.serve(0, "init")
	for _, key := range []string{"first", "second"} {
		b.wantFile(key+"/policies/admin", "")
		b.wantFile(".tfmirror-replaced/"+key+"/policies/admin", "admin")
	}
}

// The download of a nested call loses its record when the module above it is replaced.
func TestDataFilesOfAnUnrecordedDownloadAreSetAside(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0")
	b.lock(net)
	b.write("main.tf", call("a", net, ""))
	b.write(".terraform/modules/a/policies/admin", "admin")
	b.serve(0, "get")
	b.wantFile("a/policies/admin", "")
	b.wantFile(".tfmirror-replaced/a/policies/admin", "admin")
}

// The tool downloads the calls of that source, even those that are locked.
func TestLockedRefusesTheRemoteCallsOfFromModule(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.write("../local/main.tf", "")
	b.write("../remote/main.tf", call("a", net, ""))
	b.must(os.MkdirAll(b.path("."), 0o755))
	for from, want := range map[string]error{"../local": nil, "../remote": modinstall.ErrUnverified} {
		line := tfcli.CommandLine{Command: "init"}.With(tfcli.Option("from-module", from))
		if _, err := b.in(".").Install(t.Context(), modinstall.Command{Line: line, OnlyLocked: true}); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", from, err, want)
		}
	}
}

// The tool clones a package for one of its calls, which may be a new one, and copies the files without .git for the others.
func TestDownloadForASecondCallIsNoEdit(t *testing.T) {
	forTools(t, func(b *bed) {
		repo := b.Host("git.acme.dev").Repository("infra/base")
		repo.Branch("main", repo.Commit(registry.Files{"main.tf": "", "boot.sh": "locked"}))
		source := "git::" + repo.URL() + "?ref=main"
		b.lock(source)
		b.write("main.tf", call("b", source, "")+call("c", source, ""))
		b.serve(0, "init")

		repo.Branch("main", repo.Commit(registry.Files{"main.tf": "", "boot.sh": "newer", "added": "newer"}))
		for _, more := range []string{call("a", source, ""), ""} {
			b.write("first.tf", more)
			b.bare("init", "-upgrade")
			b.refresh()
			for _, key := range []string{"b", "c"} {
				b.wantFile(key+"/boot.sh", "locked")
				b.wantFile(key+"/added", "")
			}
			b.offline("init")
		}

		// Without -upgrade, the tool clones for a new call and leaves the others alone.
		b.write(".terraform/modules/c/main.tf", "# mine")
		b.write("last.tf", call("d", source, ""))
		b.bare("init")
		b.refresh()
		b.wantFile("c/main.tf", "# mine")
		b.wantFile("d/boot.sh", "locked")
	})
}

// Only the times of its configuration tell that the tool has downloaded an archive again. A module may rewrite a data file in each plan.
func TestChangedDataFileWarnsOnlyAfterADownload(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0")
	b.lock(net)
	b.write("main.tf", call("m", net, ""))
	b.serve(0, "init")
	plan := func(warnings int, content string) {
		t.Helper()
		b.write(".terraform/modules/m/user_data.sh", content)
		if got := b.refresh().Warnings; len(got) != warnings {
			t.Errorf("with %q: the warnings are %q, want %d", content, got, warnings)
		}
		b.wantFile("m/user_data.sh", content)
	}
	plan(0, "of the first plan")
	plan(0, "of the second plan")
	b.must(os.Chtimes(b.path(".terraform/modules/m/main.tf"), time.Time{}, time.Now().Add(time.Hour)))
	plan(1, "of another archive")
	plan(0, "of the third plan")
}

// The content hash has no modes.
func TestNewCommitOnlyMakesAScriptExecutable(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("files have no executable bit")
	}
	b := newBed(t, provider.Terraform)
	repo := b.Host("git.acme.dev").Repository("infra/base")
	source := "git::" + repo.URL() + "?ref=main"
	b.write("main.tf", call("m", source, ""))
	for _, script := range []string{"run.sh", "run.sh*"} {
		repo.Branch("main", repo.Commit(registry.Files{"main.tf": "", script: "true"}))
		b.lock(source)
		b.serve(0, "init")
	}
	info, err := os.Stat(b.path(".terraform/modules/m/run.sh"))
	if b.must(err); info.Mode()&0o100 == 0 {
		t.Errorf("the script has the mode %v of the former commit", info.Mode())
	}
}

// The copy was served and not downloaded, but the lock has since dropped its module.
func TestLockedRefusesACopyThatIsNoLongerLocked(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0")
	b.write("main.tf", call("a", net, ""))
	b.lock(net)
	b.serve(0, "init")
	verify := func() error {
		watch := b.in(".").Watch("")
		config.Follow(b.path("."), config.Options{Tool: b.Tool, Install: watch.Installed})
		_, err := watch.Verify(modinstall.Command{OnlyLocked: true})
		return err
	}
	b.must(verify())
	b.lock()
	if err := verify(); !errors.Is(err, modinstall.ErrUnverified) {
		t.Errorf("got %v, want %v", err, modinstall.ErrUnverified)
	}
}

// An archive has neither a version nor a commit, so only its content hash shows an upgrade.
func TestCopyFollowsAnUpgradedArchive(t *testing.T) {
	b := newBed(t, provider.Terraform)
	for _, text := range []string{"# old", "# new"} {
		source := b.Host("files.acme.dev").File("/net.zip", registry.Files{"main.tf": text}.Zip())
		b.write("main.tf", call("m", source, ""))
		b.lock(source)
		b.serve(0, "init")
		if got := fsutil.Load(b.path(".terraform/modules/m/main.tf")); got != text {
			t.Errorf("the copy has %q, want %q", got, text)
		}
	}
}
