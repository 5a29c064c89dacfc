package config

import (
	"slices"
	"testing"
)

func TestUpwardPaths(t *testing.T) {
	for text, want := range map[string][]string{
		`["../a","../../b/c"]`:                 {"../a", "../../b/c"},
		`"${path.module}/../envs/x${var.env}"`: {"../envs"},
		`"../envs/${var.env}"`:                 {"../envs"},
		`"${path.root}/.."`:                    {".."},
		`"cp ../a/b ../c/*.txt"`:               {"../a", "../c"},
		`merge(maps ...)`:                      nil,
		`# see ../README.md`:                   nil,
	} {
		if got := UpwardPaths(text); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}
