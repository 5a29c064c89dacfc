package moduledata

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/lock/buildtree"
)

func TestTranslate(t *testing.T) {
	for pattern, want := range map[string]string{
		"jobs/**/*.py":                    "app/jobs/**/*.py",
		"**/**":                           "app/**",
		"**.py":                           "app/*.py",
		"*.{yaml,yml}":                    "app/*.yaml app/*.yml",
		"{a,b/{c,d}}/x":                   "app/a/x app/b/c/x app/b/d/x",
		"{../lib,src}/*":                  "app/src/* lib/*",
		"[0-9][0-9]-?.sql":                "app/*-*.sql",
		"??/x":                            "app/*/x",
		`[^_]\{*(1).txt`:                  "app/*1*.txt",
		"x/" + strings.Repeat("{a,b}", 9): "app/x/**",
		"{../../outside,a}":               "app/a",
		"[invalid":                        "",
	} {
		if got := strings.Join(buildtree.Sorted(translate("app", pattern)), " "); got != want {
			t.Errorf("%s: got %q, want %q", pattern, got, want)
		}
	}
}
