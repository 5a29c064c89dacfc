package provider

import (
	"crypto/sha256"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestHashChecked(t *testing.T) {
	t.Parallel()
	binary := entry{name: "terraform-provider-a", content: strings.Repeat("code", 1000)}
	license := entry{name: "docs/LICENSE", content: "text"}
	whole := writeZip(t, binary, entry{name: "docs/"}, license)
	archive, err := os.ReadFile(whole)
	must(t, err)
	tail := filepath.Join(t.TempDir(), "tail")
	must(t, os.WriteFile(tail, archive[len(archive)-500:], 0o600))
	sum := func(path string, seen io.Writer) ([]byte, error) {
		content, err := os.ReadFile(path)
		_, _ = seen.Write(content)
		hash := sha256.Sum256(content)
		return hash[:], err
	}

	for name, c := range map[string]struct {
		files []entry
		want  error
	}{
		"same":    {[]entry{binary, license}, nil},
		"edited":  {[]entry{{name: binary.name, content: strings.Repeat("Code", 1000)}, license}, ErrModified},
		"added":   {[]entry{binary, license, {name: "log"}}, ErrModified},
		"missing": {[]entry{binary}, ErrModified},
	} {
		for _, contents := range []string{whole, tail} {
			dir := writeDir(t, c.files...)
			hash, err := HashChecked(dir, contents, sum)
			if !errors.Is(err, c.want) {
				t.Errorf("%s, with %s: got %v, want %v", name, filepath.Base(contents), err, c.want)
			}
			if want, _ := HashDir(dir); err == nil && hash != want {
				t.Errorf("%s: got %s, want %s", name, hash, want)
			}
		}
	}
}
