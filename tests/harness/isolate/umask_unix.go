//go:build unix

package isolate

import "syscall"

func resetUmask() { syscall.Umask(0o022) }
