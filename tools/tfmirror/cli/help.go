package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

const helpWidth = 80

// ruleFlags lists the flags that the rules set, which the user of a target has no reason to type.
var ruleFlags = []string{"dependency-lock", "extension", "gather", "lockfile", "manifest", "modules", "requirement", "target"}

// dryRunUsage is all that a user of tflock needs to know, because that script keeps Bazel from writing the lock file.
const dryRunUsage = "print what would change, and return the exit code of a real run"

// checkModeAdvice is a paragraph that a user of tflock does not need, because that script passes the flag.
const checkModeAdvice = `When you run --check in CI, pass --lockfile_mode=off to Bazel as shown above.
Otherwise, a forged MODULE.bazel.lock could take effect before it is checked.

`

// printTargetHelp is the help of a command that a Bazel target has started.
func printTargetHelp(cmd *cobra.Command, _ []string) {
	usage := ""
	switch cmd.Name() {
	case "sync":
		usage = syncCommand + " -- [FLAG…]"
	case "lock":
		hub.FollowShortCommand()
		target := cmd.Flag("target").Value.String()
		usage = hub.LockCommandOf(target, "[FLAG…]")
		const usual = "bazel run " + hub.DefaultLockTarget
		worded := strings.NewReplacer(usual+" -- ", hub.LockCommandOf(target, ""), usual, hub.LockCommandOf(target),
			hub.DefaultLockTarget, target) // the last pair is for the example with a flag of Bazel
		cmd.Long, cmd.Example = worded.Replace(cmd.Long), worded.Replace(cmd.Example)
		if hub.IsShort() {
			cmd.Flag("dry-run").Usage = dryRunUsage
			cmd.Long = strings.Replace(cmd.Long, checkModeAdvice, "", 1)
			cmd.Example = strings.Replace(cmd.Example, "bazel run --lockfile_mode=off "+target+" -- ", hub.LockCommandOf(target, ""), 1)
		}
	case "roots":
		usage = rootsTarget + " -- COMMAND [PATTERN…] [FLAG…]"
	case "with-mirror":
		usage = withMirrorCommand() + " --" + withMirrorArguments
	case "bundle":
		usage = bundleCommand() + " --" + bundleArguments
	default:
		fmt.Fprintf(cmd.OutOrStdout(), "%s\n\n%s", cmd.Long, cmd.UsageString())
		return
	}
	for _, name := range ruleFlags {
		if flag := cmd.Flags().Lookup(name); flag != nil {
			flag.Hidden = true
		}
	}
	printHelp(cmd, usage)
}

// printHelp opens with the first paragraph of the description and the examples, which are all that most readers need.
func printHelp(cmd *cobra.Command, usage string) {
	cmd.InitDefaultHelpFlag()
	cmd.Flag("help").Usage = "print this help"
	summary, details, _ := strings.Cut(cmd.Long, "\n\n")
	fmt.Fprintf(cmd.OutOrStdout(), "%s\n\nExamples:\n%s\n\nUsage: %s\n\n%s\n\nFlags:\n%s",
		summary, cmd.Example, usage, details, flagUsages(cmd))
}

// optionalValue matches how pflag shows one, as in `--upgrade SOURCE[=all]`. Users cannot type that: the value needs its equals sign.
var optionalValue = lazyregexp.New(` ([A-Z]+)\[=\S+\]`)

// plainSwitch is a Boolean flag that pflag shows by its name alone, without [=true|false].
type plainSwitch struct{ pflag.Value }

func (plainSwitch) Type() string     { return "boolfunc" }
func (plainSwitch) IsBoolFlag() bool { return true }

func flagUsages(cmd *cobra.Command) string {
	cmd.Flags().VisitAll(func(flag *pflag.Flag) {
		if flag.Value.Type() == "bool" {
			flag.Value = plainSwitch{flag.Value}
		}
	})
	text := cmd.Flags().FlagUsagesWrapped(helpWidth)
	for _, match := range optionalValue.FindAllStringSubmatch(text, -1) {
		text = strings.Replace(text, match[0], fmt.Sprintf("%-*s", len(match[0]), "[="+match[1]+"]"), 1)
	}
	return text
}
