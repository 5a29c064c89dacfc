package tfcli

import "rules_tf_mirror/tools/internal/support/lazyregexp"

// FirstDiagnostic matches the line with which an error starts, with and without color, and the banner of a crash.
var FirstDiagnostic = lazyregexp.New(`(?m)^.*╷|^\n?(Error: |Failed to marshal |!!!!)`)

// FirstResult matches the first line that `plan` prints after its progress and its prompts, with and without color.
var FirstResult = lazyregexp.New(`(?m)^\n?(\x1b\[[0-9;]*m)*((Terraform|OpenTofu) (used the selected|will perform|planned)|` +
	`No changes\.|Changes to Outputs|Planning failed|Note: |Warning: |╷)`)

var unresolvedProvider = lazyregexp.New(`Could not (?:retrieve the list of available versions for|resolve) provider (\S+):`)

// UnresolvedProviders returns the sources of the providers for which init has found no acceptable version.
func (l Log) UnresolvedProviders() (sources []string) {
	for _, match := range unresolvedProvider.FindAllStringSubmatch(Log(decoration.ReplaceAllString(string(l), "")).unwrapped(), -1) {
		sources = append(sources, match[1])
	}
	return sources
}
