// Package heldlog keeps back the result of a command that may have to run again, so that it is printed only once.
package heldlog

import (
	"io"
	"os"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

const followInterval = 100 * time.Millisecond

// Log is one output of a command. What precedes the result, such as progress or the prompt of a program, is passed on while the
// command runs. It must be finished.
type Log struct {
	File *os.File // for the command. A pipe would kill terraform with this process, before it unlocks the state

	stop     chan struct{}
	stopped  chan struct{}
	repeated map[string]int // the lines that an earlier attempt has passed on
	passed   int            // bytes of File
}

// Hold creates a log in a directory. result matches the first line to keep back. earlier is what Passed has returned for an
// earlier attempt: those lines are not printed again.
func Hold(dir string, out io.Writer, result *lazyregexp.Regexp, earlier string) (*Log, error) {
	file, err := os.CreateTemp(dir, "log-")
	if err != nil {
		return nil, err
	}
	l := &Log{File: file, stop: make(chan struct{}), stopped: make(chan struct{}), repeated: map[string]int{}}
	for line := range strings.Lines(earlier) {
		l.repeated[line]++
	}
	go l.follow(out, result)
	return l, nil
}

func (l *Log) follow(out io.Writer, result *lazyregexp.Regexp) {
	defer close(l.stopped)
	for {
		select {
		case <-l.stop:
			return
		case <-time.After(followInterval):
		}
		text := l.unseen()
		at := result.FindStringIndex(text)
		if at != nil {
			text = text[:at[0]]
		}
		l.passed += len(text)
		if text = l.withoutRepeated(text); text != "" {
			_, _ = io.WriteString(out, text)
		}
		if at != nil {
			return
		}
	}
}

func (l *Log) unseen() string {
	file, err := os.Open(l.File.Name())
	if err != nil {
		return ""
	}
	defer file.Close()
	_, _ = file.Seek(int64(l.passed), io.SeekStart)
	text, _ := io.ReadAll(file)
	return string(text)
}

func (l *Log) withoutRepeated(text string) string {
	var fresh strings.Builder
	for line := range strings.Lines(text) {
		if l.repeated[line] > 0 {
			l.repeated[line]--
			continue
		}
		fresh.WriteString(line)
	}
	return fresh.String()
}

// Finish returns what has not been passed on.
func (l *Log) Finish() string {
	l.File.Close()
	close(l.stop)
	<-l.stopped
	return l.withoutRepeated(l.unseen())
}

// All returns what the command has written.
func (l *Log) All() string { return fsutil.Load(l.File.Name()) }

// Passed returns the part of All that Finish has not returned.
func (l *Log) Passed() string {
	text := l.All()
	return text[:min(l.passed, len(text))]
}
