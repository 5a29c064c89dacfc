package layout

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// formerPackage converts a providers.json that has the versions of directories. It is relative to tools.
const formerPackage = "internal/mirror/former"

// mayImportFormer lists the packages that read such a file. All others know only the records of package tfversions.
var mayImportFormer = []string{
	"internal/lock/history",
	"internal/lock/locktarget",
	"internal/mirror/gather",
	"internal/serve/checkout/records",
	"internal/serve/copies/modinstall",
	"internal/targets/run/staging",
}

func TestFewPackagesImportFormer(t *testing.T) {
	var importers []string
	for name, file := range goFiles(t) {
		for _, spec := range file.Imports {
			if strings.HasSuffix(spec.Path.Value, formerPackage+`"`) && !strings.HasSuffix(name, "_test.go") {
				importers = append(importers, path.Dir(name))
			}
		}
	}
	slices.Sort(importers)
	if importers = slices.Compact(importers); !slices.Equal(importers, mayImportFormer) {
		t.Errorf("%q import package former, want %q. Convert the file where it is read, and pass records on", importers, mayImportFormer)
	}
}

func TestOnlyFormerKnowsItsPins(t *testing.T) {
	marker, top := regexp.MustCompile(`\bpin of\b`), os.DirFS(path.Dir(toolsDir))
	for _, dir := range []string{"e2e", "tf", "tools"} {
		err := fs.WalkDir(top, dir, func(name string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case entry.Name() == "testdata" || name == path.Join("tools", formerPackage):
				return fs.SkipDir
			case !entry.Type().IsRegular() || strings.HasSuffix(name, "_test.go"):
				return nil
			}
			text, err := fs.ReadFile(top, name)
			if marker.Match(text) {
				t.Errorf("%s has the text %q, which only tools/%s may know", name, marker.Find(text), formerPackage)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
