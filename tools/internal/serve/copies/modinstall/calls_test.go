package modinstall_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func threeCalls(version string) string {
	return call("a", net, version) + call("b", net, version) + call("c", net, version)
}

func TestCallsOfOnePackageUnpackItOnce(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0", "2.0.0")
	b.lock(net+" 1.0.0", net+" 2.0.0")
	for _, version := range []string{"1.0.0", "2.0.0"} {
		b.write("main.tf", threeCalls(version))
		fetches := 0
		locked := b.in(".")
		locked.Fetch = func(m stage.RemoteModule) (stage.RemoteModule, error) {
			fetches++
			return m, nil
		}
		_, err := locked.Refresh(b.Context(), modinstall.Command{})
		if b.must(err); fetches != 1 {
			t.Errorf("%s was unpacked %d times", version, fetches)
		}
		if diff := cmp.Diff(b.tree(b.path(".terraform/modules/c")), b.tree(b.path(".terraform/modules/a"))); diff != "" {
			t.Errorf("the copies of %s differ:\n%s", version, diff)
		}

		b.must(os.WriteFile(b.path(".terraform/modules/b/main.tf"), []byte("# mine"), 0o644))
		b.serve(1, "init")
		b.wantFile("a/main.tf", "# "+version)
		b.wantFile("c/main.tf", "# "+version)
	}
}

// The command ends when the copies have the new files, and before it has saved their stamps. The next one may want any version.
func TestKillAfterReplacingCopies(t *testing.T) {
	const nested = "acme/nested/aws"
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0", "3.0.0")
	host := b.Host(b.Tool.DefaultHost())
	host.Module(nested).Version("9.0.0", "").Archive(registry.Files{"main.tf": ""}.TarGz(), 0)
	host.Module(net).Version("2.0.0", "").Archive(registry.Files{"main.tf": call("n", nested, "9.0.0"), "new/a.json": "{}"}.TarGz(), 0)
	b.lock(net+" 1.0.0", net+" 2.0.0", net+" 3.0.0", nested+" 9.0.0")
	for _, c := range []struct {
		next        string
		isCloned    bool // the tool had downloaded one of the copies with Git
		ignoresNext bool // as commit e6ffad4f does with that member of a stamp
	}{{next: "1.0.0"}, {next: "2.0.0"}, {next: "3.0.0"}, {next: "1.0.0", isCloned: true}, {next: "2.0.0", ignoresNext: true}} {
		next := c.next
		b.must(os.RemoveAll(b.path(".terraform")))
		b.write("main.tf", threeCalls("1.0.0"))
		b.serve(0, "init")
		b.write(".terraform/modules/a/key.pem", "key")
		b.write(".terraform/modules/c/user_data.sh", "edited")
		key := "a/key.pem"
		if c.isCloned {
			key = ".tfmirror-replaced/" + key // it may be a file of that download
			b.write(".terraform/modules/a/.git/config", "")
		}

		b.write("main.tf", threeCalls("2.0.0"))
		b.refreshUntilFetchOf("9.0.0")
		b.wantFile("c/new/a.json", "{}")
		if records, _ := config.ReadRecords(b.path(".terraform/modules/modules.json")); len(records) > 1 {
			t.Errorf("modules.json has more than the root: %v", records)
		}

		if stamps := ".terraform/modules/.tfmirror.json"; c.ignoresNext {
			b.write(stamps, strings.ReplaceAll(fsutil.Load(b.path(stamps)), `"next"`, `"unknown"`))
		}
		b.write("main.tf", threeCalls(next)+call("fresh", net, next))
		b.serve(0, "init")
		b.wantFile(key, "key")
		b.wantFile(".tfmirror-replaced/c/user_data.sh", "edited")
		if diff := cmp.Diff(b.tree(b.path(".terraform/modules/fresh")), b.tree(b.path(".terraform/modules/b"))); diff != "" {
			t.Errorf("the copy of %s differs from a new one:\n%s", next, diff)
		}
	}
}

func (b *bed) refreshUntilFetchOf(version string) {
	locked := b.in(".")
	locked.Fetch = func(m stage.RemoteModule) (stage.RemoteModule, error) {
		if m.Version == version {
			panic("killed")
		}
		return m, nil
	}
	defer func() { _ = recover() }()
	_, err := locked.Refresh(b.Context(), modinstall.Command{})
	b.Fatalf("the command has ended with %v before it fetched %s", err, version)
}

// A command in a container would otherwise delete the first package as a killed command's leftover, while the second one is fetched.
func TestFirstInitLocksItsCopiesAndFetchesOnce(t *testing.T) {
	b := newBed(t, provider.Terraform)
	b.publish("1.0.0", "2.0.0")
	b.lock(net+" 1.0.0", net+" 2.0.0")
	b.write("main.tf", call("a", net, "1.0.0")+call("b", net, "2.0.0")+call("c", net, "2.0.0"))
	waits, errOffline := 0, errors.New("offline")
	locked := b.in(".")
	locked.Fetch = func(m stage.RemoteModule) (stage.RemoteModule, error) {
		if m.Version == "1.0.0" {
			return m, nil
		}
		ctx, giveUp := context.WithCancel(b.Context())
		defer giveUp()
		if release, err := fsutil.LockDir(ctx, b.path(".terraform/modules"), giveUp); err == nil {
			release()
		} else {
			waits++
		}
		return m, errOffline
	}
	if _, err := locked.Refresh(b.Context(), modinstall.Command{}); !errors.Is(err, errOffline) || waits != 1 {
		t.Errorf("got %v, and %d fetches have found the directory locked", err, waits)
	}
}

// The tools download a module again unless its record has the subdirectory in their own spelling.
func TestSpellingsOfASubdirectoryAreServed(t *testing.T) {
	forTools(t, func(b *bed) {
		files := registry.Files{"main.tf": "", "a/main.tf": ""}
		b.Host("github.com").Repository("acme/net").Commit(files)
		zip := b.Host("files.acme.dev").File("/net.zip", files.Zip())
		sources, text := []string{"github.com/acme/net//.?ref=main", "github.com/acme/net///a", zip + "///", zip + "//"}, ""
		for i, source := range sources {
			text += call(strings.Repeat("m", i+1), source, "")
		}
		b.lock(sources...)
		b.write("main.tf", text)
		b.offline("init")
		b.refresh()
		b.bare("plan")
	})
}

// The key of a run's module begins with "test.", like those below a module of that name.
func TestModuleNamedTestIsNoParentOfARun(t *testing.T) {
	forTools(t, func(b *bed) {
		b.publish("1.0.0")
		b.lock(net)
		b.write("main.tf", call("test", net, ""))
		b.write("setup/main.tf", "")
		b.write("main.tftest.hcl", "run \"a\" {\n  module {\n    source = \"./setup\"\n  }\n}\n")
		b.offline("init", "-upgrade")
		b.bare("validate")
	})
}

func TestModuleCallsAnEarlierVersionOfItself(t *testing.T) {
	b := newBed(t, provider.Terraform)
	m := b.Host(b.Tool.DefaultHost()).Module(net)
	m.Version("1.0.0", "").Archive(registry.Files{"main.tf": "# 1.0.0"}.TarGz(), 0)
	m.Version("2.0.0", "").Archive(registry.Files{"main.tf": call("old", net, "1.0.0")}.TarGz(), 0)
	m.Version("3.0.0", "").Archive(registry.Files{"main.tf": call("again", net, "3.0.0")}.TarGz(), 0)
	b.lock(net+" 1.0.0", net+" 2.0.0", net+" 3.0.0")
	b.write("main.tf", call("a", net, "2.0.0"))
	b.serve(0, "init")
	b.wantFile("a.old/main.tf", "# 1.0.0")

	b.write("main.tf", call("a", net, "3.0.0")) // which has no end
	b.serve(1, "init")
}

// The registry has named another directory of the same files, and an upgrade has accepted that.
func TestCopyFollowsTheLockedDirectory(t *testing.T) {
	b := newBed(t, provider.Terraform)
	archive := b.Host("files.acme.dev").File("/net.zip", registry.Files{"a/main.tf": "", "b/main.tf": ""}.Zip())
	b.write("main.tf", call("net", net, "1.0.0"))
	for _, dir := range []string{"a", "b"} {
		b.Host(b.Tool.DefaultHost()).Module(net).Version("1.0.0", archive+"//"+dir)
		b.lock(net + " 1.0.0")
		b.serve(0, "init")
		if records := fsutil.Load(b.path(".terraform/modules/modules.json")); !strings.Contains(records, `/net/`+dir+`"`) {
			t.Errorf("want the directory %s: %s", dir, records)
		}
	}
}
