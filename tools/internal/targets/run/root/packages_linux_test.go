package root

import (
	"archive/zip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/fastplan"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// usePadded gives the root hashicorp/random with one more file, and with the table of contents that Bazel keeps. It returns that file.
func (p *project) usePadded(size int64) string {
	if len(p.mirror.Packages) == 0 {
		p.useProviders("random")
		p.write("live/main.tf", pet)
	}
	dirs, err := filepath.Glob(p.top + "/prod.runfiles/random/mirror/*/*/*/*/*")
	p.must(err)
	padding := dirs[0] + "/padding"
	p.must(os.WriteFile(padding, nil, 0o644), os.Truncate(padding, size))
	tail, err := os.Create(p.top + "/prod.runfiles/random/package.zip.tail")
	p.must(err)
	archive := zip.NewWriter(tail)
	for _, name := range fsutil.ListFiles(dirs[0]) {
		entry, err := archive.CreateHeader(&zip.FileHeader{Name: name})
		p.must(err)
		content, err := os.ReadFile(filepath.Join(dirs[0], name))
		p.must(err)
		_, err = entry.Write(content)
		p.must(err)
	}
	p.must(archive.Close(), tail.Close())
	return padding
}

// One pass over a package gives its hash, and compares it with its archive. With a fast plan, terraform does not hash it again.
func TestPackageIsReadOnce(t *testing.T) {
	const size = 64 << 20
	p := withTerraform(t)
	t.Setenv(fastplan.ModeVariable, "always")
	freshPlan := func(padding int64) int64 {
		p.usePadded(padding)
		p.forget()
		p.must(os.RemoveAll(lockPath))
		before := p.bytesRead()
		p.want(0, "1 to add", "plan", "-no-color")
		return p.bytesRead() - before
	}
	for _, inPlace := range []bool{true, false} {
		p.InPlace = &inPlace
		if times := float64(freshPlan(size)-freshPlan(0)) / size; times < 0.9 || times > 1.1 {
			t.Errorf("in place: %v; the package was read %.2f times, want once", inPlace, times)
		}
	}
}

// No lock file vouches for a package that has changed since Bazel unpacked it, not even one that has the changed package's hash.
func TestDamagedPackage(t *testing.T) {
	p := withTerraform(t)
	padding := p.usePadded(10)
	p.must(os.WriteFile(padding, []byte("same size."), 0o644))
	damaged, err := provider.HashDir(filepath.Dir(padding))
	p.must(err)
	pkg := p.mirror.Packages[0]
	address, errAddress := provider.ParseAddress(pkg.Source, p.tool)
	version, errVersion := provider.ParseVersion(pkg.Version)
	p.must(errAddress, errVersion)
	generated := lockfile.FormatGenerated([]lockfile.Locked{{Provider: address, Version: version, Hashes: []provider.Hash{damaged}}}, p.tool)
	for name, lock := range map[string]string{
		"none":      "",
		"zh":        lockBlock(pkg.Source, pkg.Version, "zh:"+pkg.SHA256),
		"generated": string(generated),
		"untracked": lockBlock(pkg.Source, pkg.Version, damaged.String()),
		"tracked":   lockBlock(pkg.Source, pkg.Version, damaged.String()),
	} {
		p.must(os.RemoveAll(lockPath), os.RemoveAll(".git"))
		if lock != "" {
			p.write(lockPath, lock)
		}
		for _, args := range []string{"init", "add live"} {
			if args == "init" || name != "untracked" {
				_, err := git.Runner{Dir: p.checkout}.Run(t.Context(), strings.Fields(args)...)
				p.must(err)
			}
		}
		for _, inPlace := range []bool{true, false} {
			p.InPlace = &inPlace
			p.forget()
			p.stops(provider.ErrModified, "plan")
			if got := fsutil.Load(lockPath); got != lock {
				t.Errorf("%s: the lock is now\n%s", name, got)
			}
		}
	}
}
