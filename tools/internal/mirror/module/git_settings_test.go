package module_test

import (
	"os"
	"path/filepath"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
)

const usersGitSettings = `[core]
	autocrlf = true
	eol = crlf
	safecrlf = true
	symlinks = false
	fileMode = false
[init]
	templateDir = ~/template
[clone]
	defaultRemoteName = upstream
[submodule]
	recurse = true
[safe]
	bareRepository = explicit
[color]
	ui = always
`

// Git runs it from 2.54 on.
const configuredHook = `[hook "tags"]
	command = "echo >tags"
	event = post-checkout
	event = post-index-change
	event = pre-auto-gc
	event = reference-transaction
`

// What one user locks, the next one and CI have to verify.
func TestUsersGitSettingsChangeNoPackage(t *testing.T) {
	w := moduletest.New(t, provider.Terraform)
	host := w.Host("git.acme.dev")
	repository := host.Repository("infra/net")
	repository.Tag("v1", repository.Commit(registry.Files{
		"main.tf": "\n", "a.bat": "1\n", "run.sh*": "", "link@": "a.bat",
		".gitmodules": "[submodule \"part\"]\n path = part\n url = ../part.git\n",
		"part/":       host.Repository("infra/part").Commit(registry.Files{"b.bat": "1\n"}),
	}))
	const source = "git::https://git.acme.dev/infra/net.git?ref=v1"
	want := w.Package(source)

	for name, text := range map[string]string{
		".config/git/ignore":           "*.bat\n",
		".config/git/attributes":       "*.bat text eol=crlf\n",
		"template/hooks/post-checkout": "#!/bin/sh\necho >tags\n",
		"hooks/post-checkout":          "#!/bin/sh\nexit 1\n",
	} {
		file := filepath.Join(os.Getenv("HOME"), name)
		must(w, os.MkdirAll(filepath.Dir(file), 0o755))
		testtools.WriteScript(t, file, text)
	}
	for _, settings := range []string{
		usersGitSettings, "[core]\nhooksPath = ~/hooks\n", configuredHook,
		usersGitSettings + configuredHook + "[includeIf \"gitdir:~/company/\"]\npath = absent\n",
	} {
		configureGit(w, settings)
		if got := w.Package(source, moduletest.Again); got.Content != want.Content || got.SHA256 != want.SHA256 {
			t.Errorf("the package is %+v, want %+v, with\n%s", got, want, settings)
		}
	}
}
