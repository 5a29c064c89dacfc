package tfcli

import (
	"slices"
	"strings"
)

// knownErrors are the summaries of errors that are safe to publish. Others can have secrets: providers put values into theirs.
var knownErrors = []string{
	// The state.
	"Error acquiring the state lock",
	"Error loading state",
	"Error refreshing state",
	"Failed to get existing workspaces",
	"Backend configuration changed",
	"Unable to find remote state",
	"No valid credential sources found",

	// Variables and conditions.
	"No value for required variable",
	"Invalid value for variable",
	"Invalid value for input variable",
	"Resource precondition failed",
	"Resource postcondition failed",
	"Module output value precondition failed",
	"Instance cannot be destroyed",
	"Cannot import non-existent remote object",

	// The configuration.
	"Missing required argument",
	"Unsupported argument",
	"Unsupported attribute",
	"Unsupported block type",
	"Incorrect attribute value type",
	"Invalid resource type",
	"Invalid reference",
	"Reference to undeclared input variable",
	"Reference to undeclared local value",
	"Reference to undeclared module",
	"Reference to undeclared resource",
	"Invalid count argument",
	"Invalid for_each argument",
	"Invalid index",
	"Invalid function argument",
	"Error in function call",
	"Output refers to sensitive values",
	"Invalid provider configuration",
	"Cycle",

	// Provisioners.
	"local-exec provisioner error",
	"remote-exec provisioner error",
}

// KnownErrors returns the knownErrors that a log has, in its order. Some summaries go on after a colon.
func (l Log) KnownErrors() (found []string) {
	for line := range strings.Lines(string(l)) {
		text, isError := strings.CutPrefix(line, "Error: ")
		if !isError {
			continue
		}
		summary, _, _ := strings.Cut(strings.TrimSpace(text), ":")
		if slices.Contains(knownErrors, summary) && !slices.Contains(found, summary) {
			found = append(found, summary)
		}
	}
	return found
}
