package tgcache

import "cmp"

// ToolFlag returns the value of --tf-path in Terragrunt's arguments, or "".
func ToolFlag(args []string) string {
	flags := splitArguments(args).flags
	return cmp.Or(flags["tf-path"], flags["tfpath"])
}
