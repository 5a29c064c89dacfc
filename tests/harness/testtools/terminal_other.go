//go:build !linux

package testtools

import (
	"os"
	"testing"
)

// OpenTerminal skips the test.
func OpenTerminal(t testing.TB, _ uint16) (terminal *os.File, shown func() string) {
	t.Skip("the tests open a pseudoterminal only on Linux")
	return nil, nil
}
