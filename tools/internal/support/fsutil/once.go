package fsutil

import (
	"os"

	"github.com/gofrs/flock"
)

// Once returns the content of a private file, which the first of several processes computes while the others wait.
// Where files cannot be locked or written, each computes it.
func Once(path string, compute func() ([]byte, error)) ([]byte, error) {
	lock := flock.New(path + ".lock")
	if err := lock.Lock(); err != nil {
		return compute()
	}
	defer lock.Close()
	if content, err := os.ReadFile(path); err == nil {
		return content, nil
	}
	content, err := compute()
	if err != nil {
		return nil, err
	}
	_ = Write(path, content, 0o600)
	return content, nil
}
