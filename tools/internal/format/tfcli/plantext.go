package tfcli

import (
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// A hosted backend gives no JSON for a speculative plan, only the text. Values are indented further than these lines.
var (
	colors          = lazyregexp.New("\x1b\\[[0-9;]*m|\r")
	resourceHeading = lazyregexp.New(`(?m)^ {1,2}# ((?:[^\s"]|"(?:[^"\\]|\\.)*")+) (?:\(deposed object \w+\) )?(.+)$`)
	outputHeading   = lazyregexp.New(`(?m)^  [-+~] (\S+) += `)
	// These lines follow the heading of a resource that also changes.
	headingNote = lazyregexp.New(`^(?:\n {1,2}# \(.*)+`)
	planTotals  = lazyregexp.New(`(?m)^Plan: (?:\d+ to import, )?(\d+ to add, \d+ to change, \d+ to destroy)`)
)

// headingActions maps the text after a heading's address to a Change.Action.
var headingActions = map[string]string{
	"will be created": "add", "will be updated": "change", "will be destroyed": "destroy", "will be imported": "import",
	"must be replaced": "replace", "will be replaced": "replace", "is tainted": "replace",
	"will no longer be managed": "forget", "will be removed from": "forget", "will be invoked": "invoke",
}

// ReadPlanText returns the changes that the text of a plan shows. That text is not a stable interface, so ok is false
// unless they add up to the plan's own totals.
func ReadPlanText(log string) (changes []Change, ok bool) {
	log = colors.ReplaceAllString(log, "")
	resources, outputs, _ := strings.Cut(log, "\nChanges to Outputs:\n")
	for _, at := range resourceHeading.FindAllStringSubmatchIndex(resources, -1) {
		notes := headingNote.FindString(resources[at[1]:])
		changes = append(changes, readHeading(resources[at[2]:at[3]], resources[at[4]:at[5]], notes)...)
	}
	for _, heading := range outputHeading.FindAllStringSubmatch(outputs, -1) {
		changes = append(changes, Change{Action: "output", Address: heading[1]})
	}
	const format = "%d to add, %d to change, %d to destroy"
	totals := fmt.Sprintf(format, 0, 0, 0) // terraform omits them if only outputs change
	if match := planTotals.FindStringSubmatch(log); match != nil {
		totals = match[1]
	} else if !strings.Contains(outputs, "new output values") && !strings.Contains(log, "\nNo changes. ") {
		return nil, false
	}
	if c := Count(changes); totals != fmt.Sprintf(format, c.Add+c.Replace, c.Change, c.Destroy+c.Replace) {
		return nil, false
	}
	return sortChanges(changes), true
}

func readHeading(address, text, notes string) (changes []Change) {
	if destination, moved := strings.CutPrefix(text, "has moved to "); moved {
		return []Change{{Action: "move", Address: destination}}
	}
	for words, action := range headingActions {
		if strings.HasPrefix(text, words) {
			changes = append(changes, Change{Action: action, Address: address})
		}
	}
	if strings.Contains(notes, "# (imported from ") {
		changes = append(changes, Change{Action: "import", Address: address})
	}
	if strings.Contains(notes, "# (moved from ") {
		changes = append(changes, Change{Action: "move", Address: address})
	}
	return changes
}
