package main

import (
	"bytes"
	"cmp"
	"embed"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// actionFiles are the composite GitHub actions. They find their workspace by their own path, so it may be a subdirectory.
//
//go:embed actions/steps.sh actions/*/action.yml
var actionFiles embed.FS

// actionNames are what a workspace calls the things that the actions run.
type actionNames struct {
	hub        string // such as @tf_toolchains
	lockTarget string // such as //:providers_lock
}

func (w workspace) actionNames() actionNames {
	lock := cmp.Or(w.top.lockLabel(), w.module.namedLockTarget(), "//:"+lockTarget)
	return actionNames{hub: "@" + w.module.hubName(), lockTarget: lock}
}

const actionSettings = `# Written by tools/install of rules_tf_mirror, which replaces this file at each upgrade.
# shellcheck shell=bash disable=SC2034 # steps.sh reads these variables
hub=%s
lock_target=%s
helper_checksums=%s
hosted_archive=%s
`

// actionOutputs returns the files of the actions. Only settings.sh differs between workspaces.
func actionOutputs(names actionNames, d distribution) ([]output, error) {
	checksums := xslices.Map(d.helpers, helper.sha256)
	hostedArchive := "" // a committed one is in no cache
	if d.url != "" {
		hostedArchive = d.archive.integrity()
	}
	settings := fmt.Appendf(nil, actionSettings,
		shell.Quote(names.hub), shell.Quote(names.lockTarget), shell.Word(strings.Join(checksums, " ")), shell.Quote(hostedArchive))
	outputs := []output{{name: path.Join(archiveDir, "actions/settings.sh"), content: settings}}
	err := fs.WalkDir(actionFiles, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := actionFiles.ReadFile(name)
		content = bytes.ReplaceAll(content, []byte("\r\n"), []byte("\n"))
		outputs = append(outputs, output{name: path.Join(archiveDir, name), content: content})
		return err
	})
	return outputs, err
}
