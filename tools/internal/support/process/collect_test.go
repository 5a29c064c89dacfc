package process

import (
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"testing/iotest"
)

func TestCopyUntilAnEndThatArrivesInPieces(t *testing.T) {
	const text = "a\x00\x00EN b\x00"
	var got strings.Builder
	copyUntil(&got, iotest.OneByteReader(strings.NewReader(text+"\x00END later")), []byte("\x00END"))
	if got.String() != text {
		t.Errorf("got %q, want %q", &got, text)
	}
}

func TestCollectDoesNotWaitForADaemon(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("there is no shell")
	}
	input, lifeline, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer input.Close()
	defer lifeline.Close()
	var stdout, stderr strings.Builder
	cmd := exec.Command("sh", "-c", "cat <&3 & head -c 1000000 /dev/zero; echo done >&2")
	cmd.ExtraFiles = []*os.File{input}
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	if _, err := (Terminal{Stdin: os.Stdin, Foreground: func(bool) {}}).RunProtected(cmd); err != nil {
		t.Fatal(err)
	}
	if stdout.Len() != 1000000 || stderr.String() != "done\n" {
		t.Errorf("got %d bytes and %q", stdout.Len(), &stderr)
	}
}
