package tgcache

import (
	"fmt"
	"path/filepath"

	"rules_tf_mirror/tools/internal/serve/inuse"
)

// Guard stands for the remote source in the copy at top, if it has one. top may be empty.
func Guard(top string) inuse.Guard {
	if top == "" || !isDownload(top) {
		return inuse.Guard{}
	}
	return inuse.Guard{Dir: top, Turn: filepath.Dir(top)}
}

// copyAt returns a copy whose unit and source are unknown.
func copyAt(top string) unitCopy {
	return unitCopy{top: top, source: source{urlHash: filepath.Base(top)}}
}

// checkDownload returns inuse.ErrApplying if Terragrunt may download over the files of a running apply, unless they are refilled first.
func (c unitCopy) checkDownload(command Command) error {
	if command.Source != "" || c.hasVersion() && !command.Downloads { // --source usually has a copy of its own
		return nil
	}
	if err := inuse.Check(c.top); err != nil {
		return fmt.Errorf("%s: %w", c.unit, err)
	}
	return nil
}
