package fsutil

import (
	"errors"
	"syscall"
)

// IsDisk tells errors of the disk from those of an archive that is read. An archive can also cause an *fs.PathError, with
// an offset before the beginning of the file, and one of the system, with a name that is too long.
func IsDisk(err error) bool {
	var system syscall.Errno
	return errors.As(err, &system) && system != syscall.ENAMETOOLONG
}
