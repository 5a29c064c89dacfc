//go:build unix

package main

import (
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/serve/checkout/staleness"
	"rules_tf_mirror/tools/internal/support/params"
	"rules_tf_mirror/tools/internal/support/shell"
)

// settingsOf5c602610 is a parameter file as the helper of that commit has written it, with placeholders for the paths and the switches.
const settingsOf5c602610 = `{"wrapper":{"tool":"terraform","program":"PROGRAM","fast_plans":true,"quiet":false,"mirror":{"packages":[
{"source":"registry.terraform.io/acme/demo","version":"1.0.0","stamp":"/old/demo/package.json","sha256":"","signed":null}],"omitted":null,
"refused":null,"modules":null,"refused_modules":null,"needs":null,"pins":null,"selected":null,"module_entries":null,"provider_locks":null,
"mirror_json":"","schemas":null},"workspace":"/old/checkout",SWITCHES,"empty_dir":"/old/empty","on_demand":null}}`

// An upgrade replaces the helper under an open shell, whose wrappers keep their settings.
func TestShellOfAnotherRelease(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ switches, renewal string }{
		"without an edition": {
			`"serve_modules":false,"serve_units":false,"shell":{"workspace":"","extension":"","flags":"","files":null}`,
			"--env=sh",
		},
		"with an edition": {
			`"serve_modules":true,"serve_units":true,"locked":true,"behavior":{"init_keeps_locked":true,"runs_named_tool":true},
			"shell":{"workspace":"/old/checkout","extension":"@@rules_tf_mirror+//tf:extensions.bzl%tf_repositories","flags":"",
			"locked":true,"files":[{"name":"MODULE.bazel.lock","bytes":"440e17fc","content":""}]}`,
			"--env=sh --locked",
		},
		"of a later format": {`"behavior":1000`, "--env=sh"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLaptop(t, "terraform", "/bin/echo")
			l.fetch("1.0.0", nil)
			open := l.shell(l.line() + "--quiet --env=sh")
			settings := strings.NewReplacer("PROGRAM", l.program, "SWITCHES", c.switches).Replace(settingsOf5c602610)
			for program := range strings.Lines(l.shell(open + "command -v terraform; command -v terragrunt")) {
				l.write(strings.TrimSpace(program)+params.Suffix, settings)
			}
			open += "TF_CLI_ARGS_init=-plugin-dir=/old/demo/mirror\n"

			want := `eval "$(bazel run @tf_toolchains//:with_mirror -- ` + c.renewal + ")\"\n1\n"
			for _, command := range []string{"terraform init", "terraform plan", "terraform version", "terragrunt plan"} {
				got := l.shell(open + command + " 2>&1 || echo $?")
				if !strings.Contains(got, staleness.ErrStale.Error()) || !strings.HasSuffix(got, want) {
					t.Errorf("%s: want the renewing line and exit code 1, got:\n%s", command, got)
				}
			}

			const show = showLists + "; terraform version"
			fresh := l.shell(l.line() + "sh -c " + shell.Word(show))
			if renewed := l.shell(open + `eval "$(` + l.line() + "--env=sh)\"\n" + show); renewed != fresh {
				t.Errorf("the renewed shell has:\n%s\nwant:\n%s", renewed, fresh)
			}
		})
	}
}
