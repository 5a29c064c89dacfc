package debuglog

import (
	"errors"
	"strings"
	"testing"
)

func TestOnlyDebugWritesTheLog(t *testing.T) {
	for setting, want := range map[string]struct{ entries, lines int }{"": {0, 0}, "debug": {1, 1}, "DEBUG": {1, 1}, "off": {0, 1}} {
		var out strings.Builder
		newLog(setting, &out).Debug("entry", "text", "two\nlines")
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
		newLog("debug", &out).Debug("entry", "text", text, "error", errors.New(text))
		if strings.Contains(out.String(), "s3cret") || strings.Count(out.String(), kept) != 2 {
			t.Errorf("%s: got %s, want %s twice", text, &out, kept)
		}
	}
}

func TestLogHasNoSecretOfAPath(t *testing.T) {
	const token = "s3cret+7"
	for name, test := range map[string]struct {
		hide  func()
		texts []string
		want  string // of the last text
	}{
		"an ordinary path": {func() { Hide(token, "a.zip") }, []string{"https://h/v1/a.zip"}, "https://h/v1/a.zip"},
		"a repeated token": {func() { Hide(token) }, []string{"https://h/" + token + "/a.zip"}, "https://h/(hidden)"},
		"escaped":          {func() { Hide(token) }, []string{"https://h/s3cret%2b7/a.zip"}, "https://h/(hidden)"},
		"its redirect":     {func() { Hide(token) }, []string{"https://h/" + token, "https://cdn/s3cret"}, "https://cdn/(hidden)"},
		"outside a URL":    {func() { Hide("s3cret", token) }, []string{"git@h:" + token + "/a"}, "git@h:(hidden)/a"},
		"a host block":     {HidePaths, []string{"ssh://git@h:22/s3cret/a.git"}, "ssh://h:22/(hidden)"},
	} {
		var out strings.Builder
		stop := Capture(&out)
		test.hide()
		for _, text := range test.texts {
			Print("entry", "text", text)
		}
		stop()
		if strings.Contains(out.String(), "s3cret") || !strings.HasSuffix(out.String(), " text="+test.want+"\n") {
			t.Errorf("%s: got %s, want %s", name, &out, test.want)
		}
	}
}
