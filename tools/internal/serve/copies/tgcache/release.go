package tgcache

import (
	"bytes"
	"cmp"
	"context"
	"debug/buildinfo"
	"debug/elf"
	"errors"
	"os/exec"

	"rules_tf_mirror/tools/internal/serve/remember"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/process"
)

const terragruntModule = "github.com/gruntwork-io/terragrunt"

var (
	printedVersion = lazyregexp.New(`(?i)terragrunt version v?(\d+\.\d+\.\d+)`)

	errMayForward = errors.New("the program may start another Terragrunt next time")
)

// releaseOf returns the version of a Terragrunt program, or the guess of askRelease. Asking costs about as much as planning a small unit,
// so the answer is remembered in the user's cache while the program's file is unchanged, unless that is a wrapper or a version manager. It
// never fails, but does not remember a guess that came with an error.
func releaseOf(ctx context.Context, terragrunt string, environ process.Env) string {
	release, _ := remember.Value([]any{"terragrunt", terragrunt}, func(watch func(string)) (string, error) {
		watch(terragrunt)
		release, err := askRelease(ctx, terragrunt, environ)
		if err == nil && !isTerragruntItself(terragrunt) {
			err = errMayForward
		}
		return release, err
	})
	return release
}

// askRelease returns the version that `terragrunt --version` prints. If it prints none, askRelease also runs `terragrunt render`, and
// returns 1.1.0 if the program merges terragrunt.autoinclude.hcl by default, and otherwise 1.0.0. It returns that guess even with an error.
func askRelease(ctx context.Context, terragrunt string, environ process.Env) (string, error) {
	cmd := exec.CommandContext(ctx, terragrunt, "--version")
	cmd.Env = append(environ.Without("TG_", "TERRAGRUNT_"), environ.Only("TG_VERSION=", "TERRAGRUNT_VERSION=")...) // of version managers
	output, err := cmd.Output()
	if found := printedVersion.FindStringSubmatch(string(output)); found != nil {
		return found[1], nil
	}
	// A build without a version. One release has made both autoinclude and the store the default.
	isMerged, renderErr := Command{}.renderAutoinclude(ctx, terragrunt, environ.Without("TG_EXPERIMENT", "TERRAGRUNT_EXPERIMENT"))
	if isMerged {
		return "1.1.0", err
	}
	return "1.0.0", cmp.Or(err, renderErr)
}

// isTerragruntItself reports whether Go's build information shows that program is Terragrunt's own binary, and not a script or a version
// manager.
func isTerragruntItself(program string) bool {
	if info, err := buildinfo.ReadFile(program); err == nil {
		return info.Path == terragruntModule
	}
	file, err := elf.Open(program) // conda moves the sections of a program, after which package buildinfo does not find that one
	if err != nil {
		return false
	}
	defer file.Close()
	section := file.Section(".go.buildinfo")
	if section == nil {
		return false
	}
	data, _ := section.Data()
	return bytes.Contains(data, []byte("path\t"+terragruntModule+"\n"))
}
