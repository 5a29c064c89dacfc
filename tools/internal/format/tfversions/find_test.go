package tfversions

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestRecordOfADirectory(t *testing.T) {
	t.Parallel()
	const wanted, other = `id = "0000000a"` + "\n", `id = "0000000b"` + "\n"
	section := func(kind, dir, id string) string { return kind + ` "` + dir + "\" {\n" + id + "}\n" }
	const unit = "live/.terragrunt-stack/db"
	type files = map[string]string // by directory
	for name, c := range map[string]struct {
		top, dir string
		files    files
		isFound  bool
		err      error
	}{
		"its own file":           {".", "live/prod", files{"live/prod": wanted, "live": other, ".": other}, true, nil},
		"no file":                {".", "live/prod", files{"live": other, ".": other}, false, nil},
		"the top directory":      {".", ".", files{".": wanted + section("directory", "live", other)}, true, nil},
		"a top without a record": {".", ".", files{".": section("directory", "live", other)}, false, nil},
		"a section":              {".", "live/prod", files{".": other + section("directory", "live/prod", wanted)}, true, nil},
		"a top file elsewhere":   {"infra", "modules/net", files{"infra": section("shared_module", "../modules/net", wanted)}, true, nil},
		"a generated unit":       {".", unit, files{"live": section("generated_unit", ".terragrunt-stack/db", wanted)}, true, nil},
		"before its template's":  {".", unit, files{"live": section("generated_unit", ".terragrunt-stack/db", wanted), unit: other}, true, nil},
		"a stack at the top":     {".", unit, files{".": section("generated_unit", unit, wanted), unit: other}, true, nil},
		"a section below top":    {".", "live/prod", files{"live": section("directory", "prod", other)}, false, nil},
		"a file and a section":   {".", "prod", files{"prod": wanted, ".": section("directory", "prod", other)}, false, ErrTwoRecords},
		"an invalid file":        {".", "prod", files{"prod": "id = 1"}, false, ErrInvalid},
		"an invalid section":     {".", "prod", files{".": section("directory", "prod", "")}, false, ErrInvalid},
		"an invalid other file":  {".", "live/prod", files{"live/prod": wanted, "live": "id = 1", ".": "id = 1"}, true, nil},
	} {
		t.Run(name, func(t *testing.T) {
			checkout := Checkout{Dir: t.TempDir(), Top: c.top, Tool: tool}
			for dir, text := range c.files {
				dir = filepath.Join(checkout.Dir, dir)
				equal(t, os.MkdirAll(dir, 0o755), nil)
				equal(t, os.WriteFile(filepath.Join(dir, FileName), []byte(text), 0o644), nil)
			}
			r, err := checkout.Record(c.dir)
			if !errors.Is(err, c.err) || (r != nil) != c.isFound || r != nil && r.ID != "0000000a" {
				t.Errorf("got %+v and the error %v", r, err)
			}
		})
	}
}
