package cliconfig

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"rules_tf_mirror/tools/internal/format/provider"
)

// rc is where load puts the file.
const rc = "/home/u/.terraformrc"

// system is a machine with these files: content by path.
func system(goos string, files map[string]string, environ ...string) System {
	clean := func(path string) string { return strings.Trim(strings.ReplaceAll(path, `\`, "/"), "/") }
	m := fstest.MapFS{}
	for path, content := range files {
		m[clean(path)] = &fstest.MapFile{Data: []byte(content)}
	}
	return System{
		GOOS: goos, GOARCH: "amd64", Environ: environ,
		ReadFile: func(path string) ([]byte, error) { return m.ReadFile(clean(path)) },
		ReadDir:  func(path string) ([]fs.DirEntry, error) { return m.ReadDir(clean(path)) },
		Stat:     func(path string) (fs.FileInfo, error) { return m.Stat(clean(path)) },
	}
}

// linux is a system with HOME=/home/u.
func linux(files map[string]string, environ ...string) System {
	return system("linux", files, append([]string{"HOME=/home/u"}, environ...)...)
}

// load reads one main file of terraform.
func load(text string) *Config { return Load(provider.Terraform, linux(map[string]string{rc: text})) }

// loadTofu reads one main file of tofu.
func loadTofu(text string) *Config {
	return Load(provider.OpenTofu, linux(map[string]string{"/home/u/.tofurc": text}))
}

// wantProblems compares problems with parts of what they print.
func wantProblems(t *testing.T, what string, got []Problem, want ...string) {
	t.Helper()
	good := len(got) == len(want)
	for i := range min(len(got), len(want)) {
		good = good && strings.Contains(got[i].Text, want[i])
	}
	if !good {
		t.Errorf("%s: found %v, want %q", what, got, want)
	}
}

func address(t *testing.T, source string, tool provider.Tool) provider.Address {
	t.Helper()
	a, err := provider.ParseAddress(source, tool)
	if err != nil {
		t.Fatal(err)
	}
	return a
}
