package main

import (
	"fmt"

	"github.com/spf13/cobra"
)

const helpWidth = 80

// ruleFlags lists the flags that the rules set, which the user of a target has no reason to type.
var ruleFlags = []string{"dependency-lock", "extension", "gather", "lockfile", "manifest", "modules", "requirement", "target"}

// printTargetHelp is the help of a command that a Bazel target has started.
func printTargetHelp(cmd *cobra.Command, _ []string) {
	usage := ""
	switch cmd.Name() {
	case "sync":
		usage = syncCommand + " -- [FLAG…]"
	case "lock":
		usage = "bazel run " + cmd.Flag("target").Value.String() + " -- [FLAG…]"
	case "roots":
		usage = rootsTarget + " -- COMMAND [PATTERN…] [FLAG…]"
	case "with-mirror":
		usage = withMirrorCommand + " -- {COMMAND [ARGUMENT…] | --env=FORMAT}"
	default:
		fmt.Fprintf(cmd.OutOrStdout(), "%s\n\n%s", cmd.Long, cmd.UsageString())
		return
	}
	for _, name := range ruleFlags {
		if flag := cmd.Flags().Lookup(name); flag != nil {
			flag.Hidden = true
		}
	}
	cmd.Flag("help").Usage = "print this help"
	fmt.Fprintf(cmd.OutOrStdout(), "Usage: %s\n\n%s\n\nExamples:\n%s\n\nFlags:\n%s",
		usage, cmd.Long, cmd.Example, cmd.Flags().FlagUsagesWrapped(helpWidth))
}
