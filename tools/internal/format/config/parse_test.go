package config

import (
	"strings"
	"testing"
)

func TestUnparsableFileGivesOneError(t *testing.T) {
	t.Parallel()
	utf16, deep := "\xff\xfe"+strings.Repeat("a\x00\n\x00", 800), strings.Repeat("[", 100_000)
	for _, test := range []struct{ name, text, want string }{
		{"a.tf", utf16, "UTF-16LE"}, {"a.tf.json", utf16, "UTF-16LE"}, {".terraform.lock.hcl", utf16, "UTF-16LE"},
		{"a.tf", "a = " + deep, "1000"}, {"a.tf.json", deep, "1000"}, {".terraform.lock.hcl", "a = " + deep, "1000"},
		{"a.tf.json", "\ufeff{}", "BOM"}, {"a.tf", strings.Repeat(" ", 9<<20), "8 MiB"},
	} {
		_, err := gatherIn(write(t, "\ufefflocals {}\n-- "+test.name+" --\n"+test.text), Options{}, ".")
		if err == nil || !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %.200v, want %s", test.name, err, test.want)
		}
	}
}
