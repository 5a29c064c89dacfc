package e2e

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

// Modules share one copy and one recorded schema of a large provider.
func TestLargeProvider(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("padding a binary invalidates its code signature on macOS")
	}
	t.Parallel()
	const size = 51 << 20
	p := newRunningProject(t, "terraform", "acme/demo:3.0.0")
	binary := filepath.Join(t.TempDir(), "provider")
	testtools.CopyProgram(t, testtools.Provider(t), binary)
	if err := os.Truncate(binary, size); err != nil {
		t.Fatal(err)
	}
	for source, file := range map[string]registry.File{"acme/demo": {Path: binary}, "acme/broken": {Size: size}} {
		v := p.reg.Host(terraformHost).Provider(source).Version("3.0.0", registry.Platforms(hostPlatform()))
		file.Name, file.Mode = v.ExecutableName(), 0o755
		v.Zip(hostPlatform()).Files(file)
	}
	module := required("3.0.0") + `resource "demo_pet" "a" {}`
	p.writeModule("a", module)
	p.writeModule("b", module, `providers = ["acme/demo"]`)
	wantCounts := func(recordings, uses int, args ...string) {
		t.Helper()
		result := p.pass("test", append(args, "--test_output=all", "--subcommands")...)
		if strings.Count(result.Stderr, " schema --source ") != recordings || strings.Count(result.Stdout, "Schema cache: used") != uses {
			t.Errorf("want %d recordings and %d uses: %s", recordings, uses, result)
		}
	}
	wantCounts(1, 1, "//a:a.validate")
	before := diskUsage(t, p.ws.OutputBase)
	wantCounts(0, 1, "//b:b.validate")
	if added := diskUsage(t, p.ws.OutputBase) - before; added > size/5 {
		t.Errorf("a test takes %d MB of disk: the provider is copied", added>>20)
	}

	p.replace("MODULE.bazel", `"acme/demo:3.0.0",`, `"acme/demo:3.0.0", "acme/broken:3.0.0",`)
	same(t, "tests rerun for an unrelated provider that cannot start", nil, p.test("//a:a.validate", "//b:b.validate"))

	wantCounts(0, 0, "//a:a.validate", "--@rules_tf_mirror//tf:schema_cache=false")
}

// diskUsage returns the bytes of all files below a folder. Links count as nothing.
func diskUsage(t *testing.T, dir string) (total int64) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, entry os.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || strings.Contains(path, "/sandbox/") {
			return nil //nolint:nilerr // Bazel removes files meanwhile
		}
		if info, err := entry.Info(); err == nil {
			total += info.Size()
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return total
}
