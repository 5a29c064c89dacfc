//go:build unix

package wrapper_test

import (
	"regexp"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

func TestQuietPrintsOnlyErrors(t *testing.T) {
	t.Parallel()
	b := newBed(t, provider.Terraform).withProviders().with("TF_CLI_ARGS=")
	b.serveNet("1.0.0")
	b.env = append(b.env, "BUILD_WORKSPACE_DIRECTORY="+b.dir)
	ours := regexp.MustCompile(`(?m)^(- (Linked|Recorded|Copied) |tfmirror: )`)

	b.write("main.tf", moduletest.Call("net", netModule, "~> 1.0"))
	if r := b.wrapped("init", "-upgrade"); r.Code != 0 || ours.MatchString(r.Stdout+r.Stderr) || strings.Contains(r.Stdout, "--upgrade") {
		t.Errorf("init exits with %d, and prints:\n%s%s", r.Code, r.Stdout, r.Stderr)
	}
	b.write("main.tf", requires("absent", "~> 2.0"))
	if r := b.wrapped("init"); r.Code != 1 || len(ours.FindAllString(r.Stderr, -1)) != 1 {
		t.Errorf("a failed init exits with %d, and prints:\n%s", r.Code, r.Stderr)
	}
}
