package modinstall

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/checkout/selection"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/printable"
)

// HowToLockList returns the advice to run the lock target, which follows the advice to add to a hand-written list in MODULE.bazel.
func HowToLockList() string {
	return "To verify the addition and update the lock file, run: " + hub.LockCommand()
}

// Warning returns a warning about the selected version c, or "". It warns if no version is locked for the directory, so that c is a guess
// among several or the lock target has yet to record it; if locked.tfversions overrules a .terraform.lock.hcl that may be committed; and if
// a new checkout would get another version. It returns only one warning, and none about an overruled file during an upgrade.
func (l *Locked) Warning(f selection.Factors, c selection.Choice) string {
	name := pin.Short(f.Required.Source, l.tool)
	isOpen := f.LacksBlock && (c.Reason == selection.Unrecorded || c.Reason == selection.Retained)
	isLockable := l.place.Name != "" && (len(f.Allowed()) > 1 || !l.Records.IsFormer()) // a former providers.json need not name every user
	switch fresh, departs := f.Departure(c); {
	case isOpen && isLockable:
		return describeGuess(name, c.Version, f) + ".\n" + records.HowToRecord()
	case f.OverrulesFile() && !f.IsUpgrade:
		return fmt.Sprintf("%s has %s %s, and Git cannot tell whether that file is committed. So this directory gets %s, from %s",
			stage.LockFile, name, f.Present, c.Version, tfversions.FileName)
	case departs:
		return fmt.Sprintf("this directory keeps %s %s, but a new checkout would get %s. To use that version, run: %s init -upgrade",
			name, c.Version, fresh, l.tool)
	case f.IsGuess(c):
		return describeGuess(name, c.Version, f)
	}
	return ""
}

func describeGuess(name, version string, factors selection.Factors) string {
	return fmt.Sprintf("no version of %s is locked for this directory, so it gets %s. The mirror has %s",
		name, version, strings.Join(factors.Allowed(), ", "))
}

// ErrUnverified fails a command under --locked that would download or run a module which is not locked.
var ErrUnverified = errors.New("with_mirror --locked refuses modules that are not locked")

var (
	errOutside  = errors.New("the directory is outside the checkout, so the downloaded copy is kept")
	errDownload = errors.New("this command keeps the downloaded copy, which init would replace")
)

// refusal returns ErrUnverified with the list of calls, how to lock them, and how to run them unverified.
func (l *Locked) refusal(calls []unlockedCall) error {
	return fmt.Errorf("%w%s\nIf a source cannot be locked, pass --locked=false to run that module unverified",
		ErrUnverified, l.unlockedWarning("", calls))
}

// unlockedCall is a call that is left to Terraform. It has either the line of MODULE.bazel that would lock it, or the reason why none can.
type unlockedCall struct {
	call config.Call
	tag  string
	why  error
}

// unlockedWarning returns lead, followed by a line with the position and any reason of each call. If some of the calls can be locked, it
// adds how: the command, and the lines for MODULE.bazel.
func (l *Locked) unlockedWarning(lead string, calls []unlockedCall) string {
	lines := []string{lead + ":"}
	var tags []string
	for _, u := range calls {
		line := fmt.Sprintf("    %s:%d: %s", u.call.File, u.call.Line, u.call.Address)
		if u.why != nil {
			reason, _, _ := strings.Cut(u.why.Error(), "\n")
			if u.why != errOutside && u.why != errDownload && !errors.Is(u.why, module.ErrOldTerraform) {
				line += " cannot be locked"
			}
			line += ": " + reason
		} else if tag := "    " + u.tag; !slices.Contains(tags, tag) {
			tags = append(tags, tag)
		}
		lines = append(lines, printable.Line(line))
	}
	switch {
	case len(tags) == 0:
		return strings.Join(lines, "\n")
	case l.mirror.MirrorJSON == "":
		lines = slices.Concat(lines, []string{"To lock them, add to MODULE.bazel:"}, tags, []string{HowToLockList()})
	default:
		lines = append(lines, "To lock them, run: "+hub.LockCommand(),
			"If that command does not find a module call, as in a generated file, add to MODULE.bazel:")
		lines = append(lines, tags...)
	}
	return strings.Join(append(lines, records.AfterLocking()), "\n")
}
