//go:build unix

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// ownTerragrunts are programs named terragrunt, by their directory. $SCRIPT is the short command.
var ownTerragrunts = map[string]string{
	"real":  `case $* in find) "$SCRIPT" list ;; dag) "$SCRIPT" dag --working-dir=.. ;; esac`, // as a hook would
	"other": "",
	"signs": `for next in $(IFS=:; printf '%s/terragrunt ' $PATH); do [ ! -x $next -o $next = $0 ] || exec $next "$@"; done`,
	// Without exec, and with a further flag.
	"forwards":  `"$TOP/` + shortcommand.Dir + `/terragrunt" --non-interactive "$@"`,
	"obscure":   `exec "$SCRIPT" "$@"`,
	"activates": `PATH=${SCRIPT%/*}:$PATH exec terragrunt "$@"`, // like `direnv exec`
}

func TestWrapperNamedTerragruntRunsOnce(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ path, command, want string }{
		{"scripts real other", "terragrunt --version", "real"},
		{"signs scripts real", "terragrunt --version", "signs real"},
		{"scripts signs real", "terragrunt --version", "signs real"},
		{"signs scripts signs real", "terragrunt --version", "signs real"},
		{"forwards scripts real", "terragrunt --version", "forwards real"},
		{"obscure scripts real", "terragrunt --version", "obscure real"},
		{"scripts forwards real", "terragrunt --version", "forwards real"},
		{"scripts obscure real", "terragrunt --version", "obscure real"},
		{"scripts activates real", "terragrunt --version", "activates real"},
		{"forwards real", "terragrunt --version", "forwards real"},
		{"forwards real scripts", "terragrunt --version", "forwards real"},
		{"real scripts", "$SCRIPT --version", "real"},
		{"scripts real other", "terragrunt find", "real real"},
		{"scripts obscure real other", "terragrunt find", "obscure real obscure real"},
		{"scripts real other", "terragrunt dag", "real real"},

		{"real scripts other", "with_mirror terragrunt --version", "real"},
		{"signs scripts real", "with_mirror terragrunt --version", "signs real"},
		{"signs scripts real", "with_mirror sh -c 'terragrunt --version'", "signs real"},
		{"forwards scripts real", "with_mirror terragrunt --version", "forwards real"},
		{"obscure scripts real", "with_mirror terragrunt --version", "obscure real"},
		{"real", `with_mirror sh -c 'PATH=$TOP/signs:${SCRIPT%/*}:$PATH terragrunt --version'`, "signs real"},

		// Nothing shows that these wrappers have had their turn, until they come back.
		{"obscure real", "terragrunt --version", "obscure obscure real"},
		{"obscure real scripts", "terragrunt --version", "obscure obscure real"},
		{"activates real", "terragrunt --version", "activates activates real"},
		{"forwards scripts", "terragrunt --version 2>/dev/null || echo $?", "forwards forwards forwards 127"},
	} {
		t.Run(c.path+", "+c.command, func(t *testing.T) {
			t.Parallel()
			l := newLaptop(t, "terraform", "/bin/echo")
			l.flags = append(l.flags, "--locked") // so that Terragrunt has a shim
			top, err := os.MkdirTemp("", "")      // its name needs no quoting
			l.must(err)
			defer os.RemoveAll(top)
			for name, text := range ownTerragrunts {
				l.script(filepath.Join(top, name, "terragrunt"), "echo "+name+"\n"+text)
			}
			script := filepath.Join(top, shortcommand.Dir, "terragrunt")
			path := ""
			for name := range strings.FieldsSeq(strings.ReplaceAll(c.path, "scripts", shortcommand.Dir)) {
				path += filepath.Join(top, name) + ":"
			}
			l.script(filepath.Join(top, "system/with_mirror"), "exec "+l.line()+`"$@"`)
			l.must(os.Symlink("/bin/sh", filepath.Join(top, "system/sh")))
			l.env = append(l.env, "BUILD_WORKSPACE_DIRECTORY="+l.dir, "TOP="+top, "SCRIPT="+script)

			// Like the installer's script, this one only hands over inside with_mirror.
			answer, _ := l.run(0, "--env=sh")
			l.script(script, `[ -n "$TFMIRROR_WORKSPACE" ] || { `+answer+"export TFMIRROR_SCRIPT=terragrunt; }\n"+
				`exec "${TFMIRROR_PATH##*:}/terragrunt" "$@"`)

			got := l.shell("PATH=" + shell.Word(path+filepath.Join(top, "system")) + "; " + c.command)
			if got = strings.Join(strings.Fields(got), " "); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
