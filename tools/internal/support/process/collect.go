package process

import (
	"bytes"
	"crypto/rand"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// Collect returns an output for a command, whose text goes to w and to no file. The command can go on writing if this process dies.
// Call finish when the command has ended. It waits for the command's text, but not for a process that has inherited the output, such
// as a browser that a credential helper has opened.
func Collect(w io.Writer) (output *os.File, finish func(), err error) {
	reader, output, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	if relayed, wait := startRelay(output); relayed != nil {
		output.Close()
		return relayed, follow(w, reader, relayed, func() { reap(wait) }), nil
	}
	return output, follow(w, reader, output, func() { output.Close() }), nil
}

// reap waits for a relay, since a container may have no init process to do so. One that serves a daemon is left behind.
func reap(wait func()) {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		wait()
	}()
	select {
	case <-ended:
	case <-time.After(100 * time.Millisecond):
	}
}

// follow copies from reader what is written to writer, until finish is called.
func follow(w io.Writer, reader, writer *os.File, release func()) (finish func()) {
	end := []byte("\x00" + rand.Text())
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer reader.Close()
		copyUntil(w, reader, end)
	}()
	return func() {
		_, _ = writer.Write(end) // if the relay has died, the reader has reached its end too
		<-done
		release()
	}
}

// copyUntil passes text on as it arrives, so that a prompt is seen. The first byte of end occurs only once in it.
func copyUntil(w io.Writer, r io.Reader, end []byte) {
	buffer := make([]byte, 128<<10)
	for kept := 0; ; {
		n, err := r.Read(buffer[kept:])
		text, _, found := bytes.Cut(buffer[:kept+n], end)
		if found || err != nil {
			_, _ = w.Write(text)
			return
		}
		certain := len(text)
		if i := bytes.LastIndexByte(text, end[0]); i >= 0 && bytes.HasPrefix(end, text[i:]) {
			certain = i
		}
		_, _ = w.Write(text[:certain])
		kept = copy(buffer, text[certain:])
	}
}

// Print passes a command's text on. If the reader has gone, as after `| head`, the text is dropped, and this process lives to clean up.
func Print(w io.Writer, text string) {
	if text == "" {
		return
	}
	broken := make(chan os.Signal, 1)
	signal.Notify(broken, syscall.SIGPIPE)
	defer signal.Stop(broken)
	_, _ = io.WriteString(w, text)
}
