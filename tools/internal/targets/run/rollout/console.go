package rollout

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/terminal"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/run/rollout/schedule"
	"rules_tf_mirror/tools/internal/targets/run/rollout/scope"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// Console is how a run talks to the user.
type Console struct {
	Stdin          io.Reader
	Stdout, Stderr *terminal.Screen
	Say            func(format string, args ...any)
	// Foreground is told that the run handles signals itself from now on.
	Foreground func(bool)
}

// busy shows at a terminal what the run is doing, until idle is called.
func (c Command) busy(activity string) {
	if !c.Quiet {
		c.Stderr.Busy(activity)
	}
}

func (c Command) idle() { c.Stderr.SetStatus(nil) }

// HoldSignals returns a context that the first signal cancels. Later ones are ignored until the process exits, since a
// second interrupt makes terraform exit with its state locked.
func (c Command) HoldSignals(ctx context.Context) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, process.StopSignals()...)
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // Ctrl-C also ends a `tee` that reads the output
	c.Foreground(true)
	go func() {
		defer cancel()
		for range signals {
			cancel()
			c.Say("interrupted; waiting for the running roots to save and unlock their state")
		}
	}()
	return ctx
}

func (c Command) approval(ctx context.Context, r *schedule.Rollout, cautions []string) schedule.Approval {
	if c.AutoApprove { // which has no prompt
		for _, caution := range cautions {
			c.Say("warning: %s", caution)
		}
	}
	question := "Apply the planned roots?"
	if r.Destroys {
		question = "Destroy all resources of the planned roots?"
	}
	if len(cautions) > 0 {
		question = "These references may be to the selected roots:\n  " + strings.Join(cautions, "\n  ") + "\n" + question
	}
	input := bufio.NewReader(c.Stdin)
	confirm := func(again bool) bool {
		if c.AutoApprove {
			if isPipeline := c.OnApplied != nil; again && isPipeline { // whose user has passed no flag
				c.Say("the approval covers only the reviewed plans. The new plans need a review")
			} else if again {
				c.Say("--auto-approve covers only the plans in %s. The new plans need a review; --out saves them", c.From)
			}
			return !again
		}
		fmt.Fprintf(c.Stderr, "\n%s%s\n%s Enter yes to continue: ", table(r, c.Stderr), r.Reminders(), printable.Lines(question))
		answer := make(chan string, 1)
		go func() {
			line, _ := input.ReadString('\n') // the end of the input declines
			answer <- strings.TrimSpace(line)
		}()
		select {
		case line := <-answer:
			return line == "yes"
		case <-ctx.Done():
			return false
		}
	}
	return schedule.Approval{Confirm: confirm, Unreviewed: c.AutoApprove && c.From == "", Attended: !c.AutoApprove}
}

func table(r *schedule.Rollout, screen *terminal.Screen) string {
	return r.Summary().Table(screen.Width(), screen.Color)
}

// fewOf names the first of some roots for an error, since a long table may have pushed them off the screen.
func fewOf(labels []string) string {
	const most = 5
	if len(labels) > most {
		labels = append(labels[:most:most], fmt.Sprintf("and %d more", len(labels)-most))
	}
	return strings.Join(labels, " ")
}

func (c Command) report(r *schedule.Rollout) (err error) {
	c.idle()
	if c.JSON {
		err = fact.Write(c.Stdout, r.Summary())
	} else {
		_, err = fmt.Fprint(c.Stdout, "\n", table(r, c.Stdout))
	}
	fmt.Fprint(c.Stderr, r.Reminders())
	if c.Out != "" {
		err = errors.Join(err, r.Save(c.Out))
	}
	return err
}

func (c Command) list(s *scope.Selection, states codeStates) error {
	c.idle()
	for _, label := range s.Deleted {
		c.Say("warning: %s was deleted; %s", label, summary.DeletedNote)
	}
	for _, shared := range states.shared {
		c.Say("warning: %s", shared)
	}
	for _, copied := range states.copied {
		c.Say("warning: %s", copied)
	}
	if c.JSON {
		return fact.Write(c.Stdout, struct {
			*scope.Selection
			Orphaned []deployment.Orphan `json:"orphaned,omitempty"`
		}{s, states.orphans})
	}
	for _, root := range slices.Concat(s.Layers...) {
		fmt.Fprintln(c.Stdout, strings.TrimSpace(root.Label+"\t"+printable.Line(root.Reason)))
	}
	return nil
}
