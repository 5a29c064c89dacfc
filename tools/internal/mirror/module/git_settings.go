package module

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// hookEvents are those that our commands raise.
var hookEvents = []string{"post-checkout", "post-index-change", "pre-auto-gc", "reference-transaction"}

// withoutHooks returns flags that disable the hooks in the configuration, which core.hooksPath does not cover. Git 2.54 can disable a
// hook only by its name, and later releases also by its event.
func withoutHooks(settings []git.Setting) (flags []string) {
	for _, event := range hookEvents {
		flags = append(flags, "-c", "hook."+event+".enabled=false")
	}
	for _, s := range settings {
		if hook, ok := strings.CutSuffix(s.Key, ".event"); ok && strings.HasPrefix(hook, "hook.") {
			flags = append(flags, "-c", hook+".enabled=false")
		}
	}
	return flags
}

// purpose is what a setting means for a download.
type purpose int

const (
	forHelpers    purpose = iota // nothing to git, but a credential helper may read it
	forConnecting                // lists such as credential.helper depend on their order
	forContent                   // may change a checksum, and may hold a secret
	forRepository                // must rank below what git records in a repository, such as core.ignorecase
	forNothing                   // includes, which are expanded already, and keys without a section
)

var (
	connectingKey = lazyregexp.New(`^(credential|http|lfs|protocol|remote|ssh|url)\.|^core\.(askpass|gitproxy|sshcommand)$`)
	contentKey    = lazyregexp.New(`^(attr|filter|hook|submodule)\.|^init\.templatedir$`)
	repositoryKey = lazyregexp.New(`^(core|init|safe)\.`)
	unusedKey     = lazyregexp.New(`^include(if)?\.|^[^.]*$`)
)

func purposeOf(key string) purpose {
	switch {
	case connectingKey.MatchString(key):
		return forConnecting
	case contentKey.MatchString(key):
		return forContent
	case repositoryKey.MatchString(key):
		return forRepository
	case unusedKey.MatchString(key):
		return forNothing
	}
	return forHelpers
}

func only(settings []git.Setting, purposes ...purpose) []git.Setting {
	return slices.DeleteFunc(slices.Clone(settings), func(s git.Setting) bool { return !slices.Contains(purposes, purposeOf(s.Key)) })
}

// hasConditions reports whether the configuration has an includeIf, and git has the variables of withLogin, as it does from 2.32 on.
func hasConditions(ctx context.Context, settings []git.Setting) bool {
	if !slices.ContainsFunc(settings, func(s git.Setting) bool { return strings.HasPrefix(s.Key, "includeif.") }) {
		return false
	}
	var major, minor int
	version, _ := git.Runner{}.Run(ctx, "version")
	_, _ = fmt.Sscanf(version, "git version %d.%d", &major, &minor)
	return major > 2 || minor >= 32
}

// withLogin returns a remote with the settings with which Terraform would clone a URL. It clones inside the workspace, where
// `[includeIf "gitdir:~/company/"]` gives it the company's key. As variables, the secrets are in no argument and no file.
//
// Usually the variables only add to the user's configuration. They replace it if adding would change the order of precedence, or if a
// condition would give our own repository a login or a filter.
func (m remote) withLogin(ctx context.Context, url string) (*remote, error) {
	if !m.hasConditions {
		return &m, nil
	}
	inClone, errClone := git.SettingsOfClone(ctx, os.Getenv("BUILD_WORKSPACE_DIRECTORY"), url)
	inOurs, errOurs := git.SettingsBelow(ctx, m.runner.Dir, url, scratchBranch)
	if err := cmp.Or(errClone, errOurs); err != nil {
		return nil, fact.Errorf(fact.Local, "cannot read the Git configuration: %w", err)
	}
	present, wanted := only(m.unconditional, forConnecting), only(inClone, forConnecting)
	keepsOrder := len(present) <= len(wanted) && slices.Equal(present, wanted[:len(present)])
	affectsOurs := !slices.Equal(only(inOurs, forConnecting, forContent), only(m.unconditional, forConnecting, forContent))
	m.replacesConfig = m.replacesConfig || !keepsOrder || affectsOurs // the command for a submodule starts in its parent
	m.login = sshVariables(slices.ContainsFunc(wanted, func(s git.Setting) bool { return s.Key == "core.sshcommand" }))
	if !m.replacesConfig {
		ofUser, _ := strconv.Atoi(os.Getenv("GIT_CONFIG_COUNT"))
		m.login = append(m.login, configVariables(ofUser, wanted[len(present):], only(inClone, forHelpers))...)
		return &m, nil
	}
	file, err := writeConfig(m.runner.Dir, only(m.unconditional, forRepository))
	m.login = append(m.login, "GIT_CONFIG_SYSTEM="+file+".absent", "GIT_CONFIG_GLOBAL="+file)
	m.login = append(m.login, configVariables(0, wanted, only(inClone, forHelpers), only(m.unconditional, forContent))...)
	return &m, err
}

// configVariables returns settings as variables that follow count others.
func configVariables(count int, settings ...[]git.Setting) (variables []string) {
	for _, s := range slices.Concat(settings...) {
		variables = append(variables, fmt.Sprintf("GIT_CONFIG_KEY_%d=%s", count, s.Key), fmt.Sprintf("GIT_CONFIG_VALUE_%d=%s", count, s.Value))
		count++
	}
	return append(variables, fmt.Sprint("GIT_CONFIG_COUNT=", count))
}

func writeConfig(work string, settings []git.Setting) (string, error) {
	var text strings.Builder
	for _, s := range settings {
		text.WriteString(s.Text())
	}
	dir, err := os.MkdirTemp(work, "config-")
	if err != nil {
		return "", err
	}
	file := filepath.Join(dir, "gitconfig")
	return file, os.WriteFile(file, []byte(text.String()), 0o600)
}
