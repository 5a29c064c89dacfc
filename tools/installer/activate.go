package main

import (
	_ "embed"
	"strings"

	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// activateScript puts links to the short commands on PATH. The manual's .envrc and mise.toml make the same links themselves, so that they
// run no file that a branch can change. Besides, _.source of mise 2026.4 would put the whole checkout on PATH.
//
//go:embed activate.sh
var activateScript string

const activateCommand = "source " + shortcommand.Activate

const shortCommandsNote = "In the workspace, `" + activateCommand + "` makes the usual commands the locked ones in your shell. " +
	"To have mise or direnv do that, see docs/integrations/shells.md#mise-and-direnv."

func activateOutput() output {
	return output{name: shortcommand.Activate, content: []byte(strings.ReplaceAll(activateScript, "\r\n", "\n"))}
}
