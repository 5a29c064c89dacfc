package root

import (
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/serve/fastplan"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestToolOfOtherPlatform(t *testing.T) {
	withBoth(t, func(p *project) {
		p.HasLocalTool = true
		p.useProviders("random")
		p.write("live/main.tf", pet)
		p.ok("plan")
		dirs, err := filepath.Glob(p.top + "/prod.runfiles/random/mirror/*/*/*/*/*")
		p.must(err, os.Rename(dirs[0], filepath.Dir(dirs[0])+"/solaris_sparc"))
		p.forget()
		for _, command := range []string{"plan", "init"} {
			message := p.stops(stage.ErrPlatform, command)
			if !strings.Contains(message, "solaris_sparc") || !strings.Contains(message, runtime.GOOS+"_"+runtime.GOARCH) {
				p.Errorf("want both platforms in: %s", message)
			}
		}
	})
}

// TMPDIR of macOS has 49 characters, and the path of a socket may have 103.
func TestSocketsFitMacOS(t *testing.T) {
	p := withTerraform(t)
	top, err := os.MkdirTemp("/tmp", "")
	p.must(err)
	defer os.RemoveAll(top)
	temporary := (top + "/" + strings.Repeat("x", 48))[:48] + "/"
	p.must(os.Mkdir(temporary, 0o700))
	t.Setenv("TMPDIR", temporary)
	t.Setenv(fastplan.ModeVariable, "always")
	script := "#!/bin/sh\n[ \"$1\" != plan ] || echo \"$TF_REATTACH_PROVIDERS\" >'" + p.top + "/attached'\nexec " + p.program + ` "$@"`
	p.program = p.top + "/tool"
	testtools.WriteScript(t, p.program, script)
	p.useProviders("random")
	p.write("live/main.tf", pet)
	p.ok("plan")
	socket := regexp.MustCompile(`"String":"([^"]+)"`).FindStringSubmatch(fsutil.Load(p.top + "/attached"))
	if socket == nil || len(socket[1]) > 103 {
		t.Errorf("got the socket %q", socket)
	}
}

// On a disk that ignores case, both names have one directory in .bazel-tf.
func TestRenameOnlyCase(t *testing.T) {
	p := withTerraform(t)
	p.ok("apply", "-auto-approve")
	p.must(os.Rename("live", "between"), os.Rename("between", "Live"))
	p.Label, p.ModuleLabel, p.Module, p.Directories = "//Live:prod", "//Live:live", "_main/Live", []string{"_main/Live"}
	p.unchanged()
	p.wantStates("Live/terraform.tfstate")
}
