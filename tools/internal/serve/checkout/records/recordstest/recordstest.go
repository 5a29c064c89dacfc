// Package recordstest writes versions files for tests.
package recordstest

import (
	"path/filepath"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Provider returns the block of a required provider.
func Provider(source, version string) tfversions.Block {
	return tfversions.Block{Kind: fact.OfProvider, Source: source, Version: version}
}

// Module returns the block of a called module.
func Module(source, version string, calls ...string) tfversions.Block {
	return tfversions.Block{Kind: fact.OfModule, Source: source, Version: version, Calls: calls}
}

// Write gives a directory its own file.
func Write(t testing.TB, dir string, blocks ...tfversions.Block) {
	t.Helper()
	WriteFile(t, dir, tfversions.File{".": {Blocks: blocks}})
}

// WriteFile writes dir/locked.tfversions with any records, and first sets the ID of each record in file. It ends the test if it cannot
// write.
func WriteFile(t testing.TB, dir string, file tfversions.File) {
	t.Helper()
	for name, record := range file {
		record.ID = tfversions.NewID(filepath.Join(dir, name), func(string) bool { return false })
	}
	if err := fsutil.Write(filepath.Join(dir, tfversions.FileName), file.Format(provider.Terraform), 0o644); err != nil {
		t.Fatal(err)
	}
}
