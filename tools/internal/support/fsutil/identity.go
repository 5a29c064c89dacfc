package fsutil

import "time"

// Identity tells a file from every other, and from itself before a write or a change of its mode. A copy or a restored CI cache can
// imitate the size and the modification time, but not the inode and the change time.
type Identity struct {
	Device, Inode     uint64
	Size              int64
	Modified, Changed int64 // in nanoseconds since 1970
	IsRegular, IsLink bool
	IsExecutable      bool // by its owner
}

// IsSettled reports whether each write after a time gives the file another identity. A write in the same tick of the file system's
// clock would not. So take the time before the identity, and record what the file has only if this holds, as Git does for its index.
func (id Identity) IsSettled(at time.Time) bool {
	tick := 20 * time.Millisecond
	if id.Changed%int64(time.Second) == 0 { // the file system may count whole seconds, or every other one
		tick += 2 * time.Second
	}
	return HasChangeTime && id.Changed < at.Add(-tick).UnixNano()
}
