package debuglog

import (
	"errors"
	"strings"
	"testing"
)

func TestOnlyDebugWritesTheLog(t *testing.T) {
	for setting, want := range map[string]struct{ entries, lines int }{"": {0, 0}, "debug": {1, 1}, "DEBUG": {1, 1}, "off": {0, 1}} {
		var out strings.Builder
		newLogger(setting, &out).Debug("entry", "text", "two\nlines")
		if strings.Count(out.String(), "entry") != want.entries || strings.Count(out.String(), "\n") != want.lines {
			t.Errorf("%q: got %q, want %+v", setting, &out, want)
		}
	}
}

func TestLogHasNoSecretOfAnAddress(t *testing.T) {
	for text, kept := range map[string]string{
		"https://me:s3cret@example.com/a.zip?signature=s3cret#s3cret":  "https://example.com/a.zip",
		"fetch -- git::ssh://s3cret@example.com/a.git?sshkey=s3cret b": "fetch -- git::ssh://example.com/a.git b",
		"https://archivist.terraform.io/v1/object/s3cret":              "https://archivist.terraform.io/",
		"https://example.com/" + strings.Repeat("s3cret", 20):          "https://example.com/",
		"me:s3cret@example.com/a.git":                                  "example.com/a.git",
		"example.com/a.git?sshkey=s3cret":                              "example.com/a.git",
		"see https://me:s3cret%@example.com":                           "see",
		"cat-file blob HEAD:./live/main.tf":                            "cat-file blob HEAD:./live/main.tf",
	} {
		var out strings.Builder
		newLogger("debug", &out).Debug("entry", "text", text, "error", errors.New(text))
		if strings.Contains(out.String(), "s3cret") || strings.Count(out.String(), kept) != 2 {
			t.Errorf("%s: got %s, want %s twice", text, &out, kept)
		}
	}
}
