package tgcache

import (
	"fmt"
	"path/filepath"

	"rules_tf_mirror/tools/internal/serve/inuse"
)

// Guard returns the guard with which an apply keeps other commands from refilling the copy at top. It returns the zero value if top is
// empty, or the copy has no remote source.
func Guard(top string) inuse.Guard {
	if top == "" || !isDownload(top) {
		return inuse.Guard{}
	}
	return inuse.Guard{Dir: top, Turn: filepath.Dir(top)}
}

// copyAt returns the copy at top without its unit and its locked source. That suffices to find its stamp and the other files beside it.
func copyAt(top string) unitCopy {
	return unitCopy{top: top, source: source{urlHash: filepath.Base(top)}}
}

// checkDownload returns inuse.ErrApplying if an apply is running in the copy, and the copy would have to change: it has another version of
// the source, or the command forces a download. It returns nil under --source. It never waits for the apply.
func (c unitCopy) checkDownload(command Command) error {
	if command.Source != "" || c.hasVersion() && !command.Downloads { // --source usually has a copy of its own
		return nil
	}
	if err := inuse.Check(c.top); err != nil {
		return fmt.Errorf("%s: %w", c.unit, err)
	}
	return nil
}
