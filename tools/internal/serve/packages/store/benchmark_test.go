package store

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// BenchmarkFill fills an empty store, as the init of a fresh job does. The test's own binary stands for a small provider, and several
// copies of it for a large one. PROVIDER_ZIP names a real package to use as the large one.
func BenchmarkFill(b *testing.B) {
	const smallProviders, copies = 10, 16
	self, err := os.Executable()
	must(b, err)
	binary := fsutil.Load(self)
	small := registry.Files{demoFile + "*": binary}.Zip()
	large := []byte(fsutil.Load(os.Getenv("PROVIDER_ZIP")))
	if len(large) == 0 {
		large = registry.Files{demoFile + "*": strings.Repeat(binary, copies)}.Zip()
	}
	s := &Store{Dir: b.TempDir(), Archives: Archives{b.TempDir()}, Platform: runtime.GOOS + "_" + runtime.GOARCH}
	var packages []stage.Package
	for i, archive := range append(slices.Repeat([][]byte{small}, smallProviders), large) {
		packages = append(packages, stage.Package{Source: "acme.dev/acme/demo", Version: fmt.Sprintf("1.0.%d", i), SHA256: sumOf(archive)})
		must(b, fsutil.Write(ArchivePath(s.Archives[0], sumOf(archive)), archive, 0o644))
	}
	b.ReportAllocs()
	for b.Loop() {
		must(b, s.Packages(b.Context(), packages, nil))
		b.StopTimer()
		must(b, os.RemoveAll(s.Dir))
		b.StartTimer()
	}
}
