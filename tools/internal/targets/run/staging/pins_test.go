package staging

import (
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func demoBlock(version string) string {
	return "provider \"acme/demo\" {\n  version = \"" + version + "\"\n}\n"
}
func demoRecord(version string) string { return "id = \"3fa29c1e\"\n" + demoBlock(version) }

// generatedMirror has a line for each of the packages.
func generatedMirror() stage.Mirror {
	m := stage.Mirror{Packages: packages, MirrorJSON: "providers.json"}
	for _, pkg := range packages {
		m.Selected = append(m.Selected, stage.Selection{Source: pkg.Source, Constraint: pkg.Version, Version: pkg.Version})
	}
	return m
}

func saved(t *testing.T, dir, name, text string) string {
	t.Helper()
	if err := fsutil.Save(filepath.Join(dir, name), text); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, name)
}

func TestTestsGetTheRecordedVersion(t *testing.T) {
	t.Parallel()
	section := func(dir, version string) string {
		return "shared_module \"" + dir + "\" {\n" + demoRecord(version) + "}\n"
	}
	for name, c := range map[string]struct{ own, top, former, listed, want string }{
		"own file":        {own: demoRecord("1.4.0"), want: "1.4.0"},
		"section":         {top: section("live", "1.10.0") + strings.Replace(section("other", "1.4.0"), "3fa", "4fa", 1), want: "1.10.0"},
		"list":            {listed: "acme/demo:1.10.0", want: "1.10.0"},
		"equal list":      {own: demoRecord("1.4.0"), listed: "acme/demo:1.4.0", want: "1.4.0"},
		"another list":    {own: demoRecord("1.4.0"), listed: "acme/demo:1.10.0"},
		"former lock":     {former: `[{"entry": "acme/demo:1.4.0", "wanted_by": ["pin of live"]}]`, want: "1.4.0"},
		"missing package": {own: demoRecord("1.5.0")},
		"invalid file":    {own: "<<<"},
		"two records":     {own: demoRecord("1.4.0"), top: section("live", "1.4.0")},
	} {
		files := map[string]string{"live/main.tf": requiring("acme/demo", ">= 1.0")}
		if c.own != "" {
			files["live/"+tfversions.FileName] = c.own
		}
		m := Module{Mirror: generatedMirror(), TopVersions: saved(t, t.TempDir(), "top", c.top)}
		m.Mirror.Former, m.Mirror.Needs = []byte(c.former), strings.Fields(c.listed)
		tree := lay(t, files, m)
		lock := tree["src/_main/live/.terraform.lock.hcl"]
		if (tree[Problem] != "") != (c.want == "") || c.want != "" && !strings.Contains(lock, `"`+c.want+`"`) {
			t.Errorf("%s: %s%s", name, tree[Problem], lock)
		}
		if slices.ContainsFunc(slices.Collect(maps.Keys(tree)), func(file string) bool { return strings.Contains(file, "versions") }) {
			t.Errorf("%s: a versions file is staged: %q", name, tree)
		}
	}
}

func TestRootGetsTheRecordedVersion(t *testing.T) {
	t.Parallel()
	demo, _ := provider.ParseAddress("acme/demo", provider.Terraform)
	record := demoRecord("1.4.0") + "target \":dev\" {\n" + demoBlock("1.10.0") + "}\n"
	for _, c := range []struct{ root, constraint, tracked, want string }{
		{"prod", ">= 1.0", "", "1.4.0"},
		{"dev", ">= 1.0", "", "1.10.0"},
		{"prod", ">= 1.0", "1.10.0", "1.10.0"},
		{"prod", ">= 2.0", "", "2.0.0"}, // nothing else fits
		{"prod", ">= 1.5", "", ""},
	} {
		m := Module{Tool: provider.Terraform, Root: "//live:" + c.root, Dir: "_main/live", Mirror: generatedMirror(), Checkout: t.TempDir()}
		saved(t, m.Checkout, "live/"+tfversions.FileName, record)
		lock := &lockfile.DependencyLock{}
		if c.tracked != "" {
			var err error
			text := strings.Replace(demoBlock(c.tracked), "acme", "registry.terraform.io/acme", 1)
			if lock, err = lockfile.ReadDependencyLock(saved(t, m.Checkout, stage.LockFile, text), m.Tool); err != nil {
				t.Fatal(err)
			}
			if m.FindPinConflict(lock) == nil {
				t.Error("an untracked lock file would override the record")
			}
		}
		constraint, _ := provider.ParseConstraint(c.constraint)
		got, err := m.SelectPackage(demo, constraint, lock)
		if errors.Is(err, records.ErrUnrecorded) != (c.want == "") || c.want != "" && (got == nil || got.Version != c.want) {
			t.Errorf("%v: %v, %v", c, got, err)
		}
	}
}

func TestLockFileChoosesAmongListedVersions(t *testing.T) {
	t.Parallel()
	demo, _ := provider.ParseAddress("acme/demo", provider.Terraform)
	m := Module{Tool: provider.Terraform, Root: "//live:prod", Dir: "_main/live", Checkout: t.TempDir()}
	m.Mirror = stage.Mirror{Packages: packages, Needs: []string{"acme/demo:1.4.0", "acme/demo:1.10.0"}}
	text := strings.Replace(demoBlock("1.4.0"), "acme", "registry.terraform.io/acme", 1)
	lock, err := lockfile.ReadDependencyLock(saved(t, m.Checkout, stage.LockFile, text), m.Tool)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := m.SelectPackage(demo, provider.Any, lock); err != nil || got.Version != "1.4.0" {
		t.Errorf("got %v, %v", got, err)
	}

	recorded := Module{Tool: m.Tool, Root: m.Root, Dir: m.Dir, Checkout: t.TempDir(), Mirror: m.Mirror}
	recorded.Mirror.MirrorJSON = "providers.json"
	recordstest.Write(t, filepath.Join(recorded.Checkout, "live"), recordstest.Provider(demo.String(), "1.10.0"))
	if got, err := recorded.SelectPackage(demo, provider.Any, lock); err == nil {
		t.Errorf("got %v, although the record has another version", got)
	}
}
