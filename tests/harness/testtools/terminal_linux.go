package testtools

import (
	"io"
	"os"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// OpenTerminal returns a pseudoterminal of some width. shown closes it, and returns what was written to it.
func OpenTerminal(t testing.TB, columns uint16) (terminal *os.File, shown func() string) {
	t.Helper()
	terminal, master := OpenTerminalPair(t, columns)
	text := make(chan string, 1)
	go func() {
		defer master.Close()
		all, _ := io.ReadAll(master) // it ends with EIO
		text <- strings.ReplaceAll(string(all), "\r\n", "\n")
	}()
	return terminal, func() string {
		terminal.Close()
		return <-text
	}
}

// OpenTerminalPair returns both ends of a pseudoterminal, for a test that also types. The caller closes them.
func OpenTerminalPair(t testing.TB, columns uint16) (terminal, master *os.File) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	must(err)
	fd := int(master.Fd())
	must(unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0))
	must(unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: columns}))
	number, err := unix.IoctlGetUint32(fd, unix.TIOCGPTN)
	must(err)
	terminal, err = os.OpenFile("/dev/pts/"+strconv.Itoa(int(number)), os.O_RDWR|unix.O_NOCTTY, 0)
	must(err)
	return terminal, master
}
