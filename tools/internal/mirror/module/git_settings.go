package module

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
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

var (
	sectionsOfFiles = lazyregexp.New(`^(attr|core|filter|hook|init|safe|submodule)\.`)
	loginInCore     = lazyregexp.New(`^core\.(askpass|gitproxy|sshcommand)$`)
)

func isAboutFiles(s git.Setting) bool {
	return sectionsOfFiles.MatchString(s.Key) && !loginInCore.MatchString(s.Key)
}

func isCondition(s git.Setting) bool { return strings.HasPrefix(s.Key, "includeif.") }

// replaceConfig returns variables that put a file in place of the user's configuration. It has the given settings that are about files,
// so that a company's filter behind a condition changes no checksum. withLogin supplies the rest, and may override the ssh command.
func replaceConfig(unconditional []git.Setting, ssh, work string) ([]string, error) {
	var text strings.Builder
	if ssh != "" {
		text.WriteString(git.Setting{Key: "core.sshcommand", Value: ssh}.Text())
	}
	for _, s := range unconditional {
		if isAboutFiles(s) {
			text.WriteString(s.Text())
		}
	}
	file := filepath.Join(work, "gitconfig")
	return []string{"GIT_CONFIG_SYSTEM=" + file + ".absent", "GIT_CONFIG_GLOBAL=" + file}, os.WriteFile(file, []byte(text.String()), 0o600)
}

// withLogin returns a remote with the settings with which Terraform would clone a URL. It clones inside the workspace, where
// `[includeIf "gitdir:~/company/"]` gives it the company's key. As variables, the secrets are in no argument and no file.
func (m *remote) withLogin(ctx context.Context, url string) (*remote, error) {
	if !m.hasConditions {
		return m, nil
	}
	settings, err := git.SettingsOfClone(ctx, os.Getenv("BUILD_WORKSPACE_DIRECTORY"), url)
	if err != nil {
		return nil, fact.Errorf(fact.Local, "cannot read the Git configuration: %w", err)
	}
	count := 0
	for _, s := range settings {
		isDirective := isCondition(s) || s.Key == "include.path" // what it includes is in the list already
		if !isDirective && !isAboutFiles(s) {
			m = m.with(fmt.Sprintf("GIT_CONFIG_KEY_%d=%s", count, s.Key), fmt.Sprintf("GIT_CONFIG_VALUE_%d=%s", count, s.Value))
			count++
		}
	}
	return m.with(fmt.Sprint("GIT_CONFIG_COUNT=", count)), nil
}
