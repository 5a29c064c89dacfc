package forges

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// SetupAction is how a workflow names the action that the installer writes.
const SetupAction = "./.rules_tf_mirror/actions/setup"

// BetweenSteps sets the variables that a step has given to GitHub.
const BetweenSteps = `
while IFS= read -r line; do export "$line"; done < "$GITHUB_ENV"
while IFS= read -r line; do PATH=$line:$PATH; done < "$GITHUB_PATH"
: > "$GITHUB_ENV" > "$GITHUB_PATH"
`

// ActionStep returns a command that runs one function of the installer's actions, at the top of a workspace whose default branch is
// main. The tests of tools/installer run the whole actions, with their conditions.
func ActionStep(function string, inputs map[string]string) string {
	command := "INPUT_BASE=main"
	for _, name := range slices.Sorted(maps.Keys(inputs)) {
		command += fmt.Sprintf(" INPUT_%s=%q", strings.ToUpper(strings.ReplaceAll(name, "-", "_")), inputs[name])
	}
	return command + " bash .rules_tf_mirror/actions/steps.sh " + function
}

// CheckSteps returns the commands of the setup action, up to its check of the lock.
func CheckSteps(inputs map[string]string) string {
	return ActionStep("choose_cache", inputs) + "\n" + ActionStep("check_lock", inputs)
}
