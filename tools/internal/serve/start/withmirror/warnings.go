package withmirror

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/packages/unpacked"
	"rules_tf_mirror/tools/internal/support/process"
)

// Warnings returns the warnings to print before with_mirror runs command: why an init may fail or install something unexpected, or why
// another program runs than the user may expect.
func (m Mirror) Warnings(command []string, environ process.Env) []string {
	return slices.Concat(
		m.ofSeveralVersions(), m.ofOtherPluginDirs(environ), m.ofTerragruntTool(environ), m.ofOtherTool(command),
		ProviderCacheWarnings(command))
}

// ofOtherTool returns a warning if command is `terraform` in a workspace that locks OpenTofu, or the reverse.
func (m Mirror) ofOtherTool(command []string) []string {
	other := provider.OpenTofu
	if m.settings.Tool == provider.OpenTofu {
		other = provider.Terraform
	}
	if len(command) == 0 || command[0] != string(other) {
		return nil
	}
	return []string{fmt.Sprintf("this repository locks %[1]s. The %[2]s of this machine gets no locked modules, and may write a state "+
		"that %[1]s cannot read. Run %[1]s instead, or change use_tofu in MODULE.bazel", m.settings.Tool, other)}
}

// GitHubWarnings returns a warning if the GitHub action that sets up Terraform or OpenTofu has installed its own wrapper, whose outputs the
// job's later steps will lose. Such an action sets TERRAFORM_CLI_PATH or TOFU_CLI_PATH only if it installs a wrapper.
func (m Mirror) GitHubWarnings(environ process.Env) []string {
	if environ.Get(strings.ToUpper(string(m.settings.Tool))+"_CLI_PATH") == "" {
		return nil
	}
	return []string{fmt.Sprintf("the locked %[1]s replaces the wrapper of the setup action, so later steps lack the outputs exitcode, "+
		"stdout and stderr, and exit code 2 fails a step. Read the exit code in the step's script, and remove the action or set "+
		"%[1]s_wrapper: false", m.settings.Tool)}
}

// ofTerragruntTool returns a warning if the user has set TG_TF_PATH or TERRAGRUNT_TFPATH to a program that with_mirror overrules.
// Terraform's bare name gets none, because it leads to the wrapper anyway.
func (m Mirror) ofTerragruntTool(environ process.Env) []string {
	old := cmp.Or(environ.Get(terragruntTool), environ.Get("TERRAGRUNT_TFPATH"), m.wrapper)
	if old == string(m.settings.Tool) || onpath.IsOurs(filepath.Dir(old)) {
		return nil
	}
	return []string{fmt.Sprintf("with_mirror sets %[1]s, so Terragrunt runs the locked %[2]s instead of %[3]s. "+
		"To keep a script that starts the %[2]s on PATH, set %[1]s after with_mirror, or pass Terragrunt --tf-path",
		terragruntTool, m.settings.Tool, old)}
}

// ofSeveralVersions returns a warning if the mirror has several versions of a provider, of which init may select the newest. A workspace
// with a mirror_json gets none, because each directory has its own locked version there.
func (m Mirror) ofSeveralVersions() []string {
	without := stage.LockFile
	if m.settings.Workspace != "" {
		if m.settings.Mirror.MirrorJSON != "" {
			return nil
		}
		without += ", a locked version of its own or a requirement with its constraint in tf.download"
	}
	versions := map[string][]string{}
	byVersion := func(a, b unpacked.Package) int { return a.Version.Compare(b.Version) }
	for _, p := range slices.SortedFunc(slices.Values(m.packages), byVersion) {
		name := p.Source.Short(m.settings.Tool)
		versions[name] = append(versions[name], p.Version.String())
	}
	var several []string
	for _, name := range slices.Sorted(maps.Keys(versions)) {
		if len(versions[name]) > 1 {
			several = append(several, fmt.Sprintf("%s (%s)", name, strings.Join(versions[name], ", ")))
		}
	}
	if len(several) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("the mirror has several versions of %s. In a directory without a %s, init selects the newest allowed one",
		strings.Join(several, ", "), without)}
}

// ofOtherPluginDirs returns a warning if TF_CLI_ARGS_init has a -plugin-dir that is not part of the mirror.
func (m Mirror) ofOtherPluginDirs(environ process.Env) []string {
	old, _ := tfcli.ParseFlags("init", withoutEarlier(environ, m.wrapper).Get(initArguments)) // init reports an invalid value
	isOther := func(f tfcli.Flag) bool { return f.Name == "plugin-dir" && !slices.Contains(m.pluginDirs(), f.Value) }
	if !slices.ContainsFunc(old.Flags, isOther) {
		return nil
	}
	return []string{initArguments + " has a -plugin-dir that is not part of the mirror, and init also installs from there. " +
		"Remove that flag"}
}

// ProviderCacheWarnings returns a warning if command has Terragrunt's --provider-cache flag, which overrides with_mirror's
// TG_PROVIDER_CACHE=false.
func ProviderCacheWarnings(command []string) []string {
	isOn := func(arg string) bool {
		name, value, _ := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		return strings.HasPrefix(arg, "-") && strings.TrimPrefix(name, "terragrunt-") == "provider-cache" && value != "false"
	}
	if !slices.ContainsFunc(command, isOn) {
		return nil
	}
	return []string{"Terragrunt's --provider-cache starts a server that queries the registries, and fails where they are unreachable. " +
		"Remove that flag: the mirror already shares the providers between units"}
}
