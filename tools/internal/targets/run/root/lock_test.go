package root

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/targets/run/root/install"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

const (
	lockPath = "live/.terraform.lock.hcl"
	pet      = "resource \"random_pet\" \"pet\" {}\n"
)

func lockBlock(source, version, hash string) string {
	return fmt.Sprintf("provider %q {\n  version = %q\n  hashes = [\n    %q,\n  ]\n}\n", source, version, hash)
}

// A generated lock has what plain init records, and pins nothing.
func TestGeneratedLock(t *testing.T) {
	p := withTerraform(t)
	p.useProviders("random", "local")
	p.write("live/main.tf", pet)
	p.plain("init")
	want := fsutil.Load(lockPath)
	p.must(os.Remove(lockPath))
	p.ok("plan")
	p.write(lockPath, strings.Replace(fsutil.Load(lockPath), p.mirror.Packages[0].Version, "0.0.1", 1))
	p.ok("plan")
	lock, err := lockfile.ReadDependencyLock(lockPath, p.tool)
	if p.must(err); lock.Entries != nil || string(lockfile.Format(lock.Generated, p.tool)) != want {
		t.Errorf("got\n%s\nwant\n%s", fsutil.Load(lockPath), want)
	}
	p.mirror.Packages[0].Signed = []string{digest.Of("random"), digest.Of("another platform")}
	if p.ok("plan"); strings.Count(fsutil.Load(lockPath), "zh:") != 2 {
		t.Errorf("want the signed checksums in\n%s", fsutil.Load(lockPath))
	}
}

// A user's lock gains this platform's h1: hash, and loses nothing.
func TestUserLock(t *testing.T) {
	withBoth(t, func(p *project) {
		p.useProviders("random")
		p.write("live/main.tf", pet)
		random := p.mirror.Packages[0]
		unused := "# Reviewed.\n" + lockBlock(p.tool.DefaultHost()+"/acme/unused", "1.0.0", "zh:"+digest.Of("unused"))
		p.write(lockPath, unused+lockBlock(random.Source, random.Version, "zh:"+random.SHA256))
		p.ok("init")
		p.ok("plan")
		p.want(0, "1 added", "apply")
		if text := fsutil.Load(lockPath); !strings.HasPrefix(text, unused) || strings.Count(text, "h1:") != 1 || strings.Count(text, "zh:") != 2 {
			p.Errorf("the lock is now\n%s", text)
		}
		p.write(lockPath, lockBlock(random.Source, random.Version, "zh:"+digest.Of("other content")))
		p.stops(install.ErrChecksum, "plan")
		older := lockBlock(random.Source, "0.0.1", "zh:"+digest.Of("older"))
		p.write(lockPath, older)
		if _, _, err := p.run("plan"); err == nil || fsutil.Load(lockPath) != older {
			p.Errorf("%v, and the lock is now\n%s", err, fsutil.Load(lockPath))
		}
	})
}

// `init -lockfile=readonly` never writes a lock, and fails where plain init from a registry does.
func TestReadOnlyLock(t *testing.T) {
	withBoth(t, func(p *project) {
		const readOnly = "-lockfile=readonly"
		p.useProviders("random")
		p.write("live/main.tf", pet)
		p.plain("init")
		random, complete := p.mirror.Packages[0], fsutil.Load(lockPath)
		unused := lockBlock(p.tool.DefaultHost()+"/acme/unused", "1.0.0", "zh:"+digest.Of("unused"))
		for text, want := range map[string]int{complete: 0, lockBlock(random.Source, random.Version, "zh:"+random.SHA256): 0, unused + complete: 1} {
			p.write(lockPath, text)
			if p.want(want, "", "init", readOnly); fsutil.Load(lockPath) != text {
				p.Errorf("the lock is now\n%s", fsutil.Load(lockPath))
			}
		}
		p.write(lockPath, unused)
		p.Setenv("TF_CLI_ARGS_init", readOnly)
		for _, inPlace := range []bool{true, false} {
			p.InPlace = &inPlace
			if p.stops(install.ErrReadOnly, "init"); fsutil.Load(lockPath) != unused {
				p.Errorf("the lock is now\n%s", fsutil.Load(lockPath))
			}
		}
	})
}

func TestReadOnlyWithoutUsersLock(t *testing.T) {
	withBoth(t, func(p *project) {
		p.Setenv("TF_CLI_ARGS_init", "-lockfile=readonly")
		p.useProviders("random")
		p.write("live/main.tf", "")
		p.ok("init") // nothing has to be locked
		p.write("live/main.tf", pet)
		for _, inPlace := range []bool{false, true} {
			p.InPlace = &inPlace
			if p.stops(install.ErrReadOnly, "init"); fsutil.Exists(lockPath) {
				p.Fatalf("the lock is now\n%s", fsutil.Load(lockPath))
			}
		}
		p.ok("plan") // the flag is not meant for the automatic init
		random, generated := p.mirror.Packages[0], fsutil.Load(lockPath)
		mark, _, _ := strings.Cut(generated, "provider ")
		for text, passes := range map[string]bool{
			generated: true,
			mark + lockBlock(random.Source, random.Version, "zh:"+random.SHA256):                     true,
			mark + lockBlock(random.Source, "0.0.1", "zh:"+digest.Of("older")):                       false,
			generated + lockBlock(p.tool.DefaultHost()+"/acme/unused", "1.0.0", "zh:"+digest.Of("")): false,
		} {
			p.write(lockPath, text)
			if code, out, err := p.run("init"); (code == 0 && err == nil) != passes || fsutil.Load(lockPath) != text {
				p.Errorf("with\n%s\nexit code %d, %v, %s\nand the lock is now\n%s", text, code, err, out, fsutil.Load(lockPath))
			}
		}
		p.ok("apply", "-auto-approve")
	})
}

// Plain init, as editors run it, leaves a lock file with the newest version.
func TestLockAgainstPin(t *testing.T) {
	p := withTerraform(t)
	p.useProviders("random")
	p.write("live/main.tf", pet)
	random := p.mirror.Packages[0]
	pins := []string{"hashicorp/random:" + random.Version}
	newer := lockBlock(random.Source, "99.0.0", "zh:"+digest.Of("newer"))
	runGit := func(args ...string) {
		_, err := git.Runner{Dir: p.checkout}.Run(t.Context(), args...)
		p.must(err)
	}
	stays := func(why string) {
		p.write(lockPath, newer)
		if _, _, err := p.run("plan"); err == nil || fsutil.Load(lockPath) != newer {
			t.Errorf("%s: %v, and the lock is now\n%s", why, err, fsutil.Load(lockPath))
		}
	}
	isReplaced := func(why string) {
		p.write(lockPath, newer)
		p.want(0, lockPath, "plan")
		lock, err := lockfile.ReadDependencyLock(lockPath, p.tool)
		if p.must(err); len(lock.Generated) != 1 || lock.Generated[0].Version.String() != random.Version {
			t.Errorf("%s: the lock is now\n%s", why, fsutil.Load(lockPath))
		}
	}
	p.mirror.Needs = pins
	stays("outside Git")
	runGit("init")
	isReplaced("untracked")
	p.mirror.Needs = nil
	stays("without pins")
	p.ModuleProviders = pins
	isReplaced("a root in a macro")
	p.mirror.ProviderLocks = []string{lockPath}
	stays("in provider_locks")
	p.mirror.ProviderLocks = nil
	p.mirror.Needs = pins
	runGit("add", lockPath)
	stays("tracked")
	runGit("rm", "--cached", lockPath)

	agreeing := lockBlock(random.Source, random.Version, "zh:"+random.SHA256)
	p.write(lockPath, agreeing)
	if p.ok("plan"); lockfile.IsGenerated([]byte(fsutil.Load(lockPath))) {
		t.Error("a file that agrees with the pins was replaced")
	}
	p.InPlace = new(false)
	p.write(lockPath, newer)
	if p.want(0, lockPath, "plan"); fsutil.Load(lockPath) != newer {
		t.Error("a staged root has changed the checkout")
	}
}

func TestLockOfOtherTool(t *testing.T) {
	p := withTofu(t)
	p.useProviders("random")
	p.write("live/main.tf", pet)
	random := p.mirror.Packages[0]
	p.mirror.Omitted = []string{random.Source + "/99.0.0"} // the newest in the mirror
	p.write(lockPath, lockBlock("registry.terraform.io/hashicorp/random", random.Version, "zh:"+digest.Of("another build")))
	p.want(0, "1 added", "apply", "-auto-approve")
	lock, err := lockfile.ReadDependencyLock(lockPath, p.tool)
	if p.must(err); lock.Versions()[random.Source] != random.Version {
		t.Errorf("the lock is now\n%s", fsutil.Load(lockPath))
	}
}

// init does not hash the packages that the launcher links, so the command that starts them must.
func TestModifiedPackage(t *testing.T) {
	withBoth(t, func(p *project) {
		p.mayFallBack = true
		p.useProviders("random")
		p.write("live/main.tf", pet)
		p.ok("plan")
		dirs, err := filepath.Glob(p.top + "/prod.runfiles/random/mirror/*/*/*/*/*")
		p.must(err, fsutil.Save(dirs[0]+"/added", ""), os.RemoveAll(target.StoreName+"/live+prod"))
		p.want(1, "checksums", "plan")
	})
}

// A staged root's lock has no hashes, so the launcher checks its packages.
func TestModifiedPackageOfStagedRoot(t *testing.T) {
	withBoth(t, func(p *project) {
		p.useProviders("random")
		p.InPlace = new(false)
		p.write("live/main.tf", pet)
		p.ok("plan")
		dirs, err := filepath.Glob(p.top + "/prod.runfiles/random/mirror/*/*/*/*/*")
		p.must(err, fsutil.Save(dirs[0]+"/added", ""))
		p.stops(install.ErrChecksum, "apply")
		p.must(os.Remove(dirs[0] + "/added"))
		p.want(0, "1 added", "apply")
	})
}

func TestDamagedHashNote(t *testing.T) {
	p := withTerraform(t)
	p.useProviders("random")
	p.write("live/main.tf", pet)
	p.ok("plan")
	want := fsutil.Load(lockPath)
	notes, err := filepath.Glob(target.StoreName + "/.shared/*.h1.json")
	p.must(err, fsutil.Save(notes[0], strings.Replace(fsutil.Load(notes[0]), "h1:", "h1:A", 1)))
	if p.ok("plan"); fsutil.Load(lockPath) != want {
		t.Errorf("the lock is now\n%s", fsutil.Load(lockPath))
	}
}

func TestPackageInAnotherOutputBase(t *testing.T) {
	p := withTerraform(t)
	p.useProviders("random")
	p.write("live/main.tf", pet)
	p.ok("plan")
	p.must(os.Rename(p.top+"/prod.runfiles/random", p.top+"/prod.runfiles/moved"))
	p.mirror.Packages[0].Stamp = p.runfile("moved/package.json", "")
	p.want(0, "1 added", "apply")
}

func TestProviderOnlyInState(t *testing.T) {
	withBoth(t, func(p *project) {
		p.useProviders("random", "local")
		for _, p.InPlace = range []*bool{nil, new(false)} {
			p.write("live/main.tf", pet)
			p.ok("apply", "-auto-approve")
			p.write("live/main.tf", "")
			p.forget()
			p.want(0, "random_pet.pet", "state", "list")
			p.want(0, "1 to destroy", "plan")
			p.want(0, "1 destroyed", "apply")
			if p.unchanged(); fsutil.Exists(lockPath) {
				p.Errorf("a lock remains:\n%s", fsutil.Load(lockPath))
			}
		}
	})
}

func TestDevOverrides(t *testing.T) {
	withBoth(t, func(p *project) {
		p.mayFallBack = true
		p.useProviders("random")
		dirs, err := filepath.Glob(p.top + "/plugins/*/*/random/*/*")
		p.must(err, fsutil.Save(p.top+"/cli.tfrc", `provider_installation { dev_overrides { "hashicorp/random" = "`+dirs[0]+`" } }`))
		p.mirror.Packages = nil
		p.write("live/main.tf", pet)
		p.plain("apply", "-auto-approve")
		p.unchanged()
	})
}
