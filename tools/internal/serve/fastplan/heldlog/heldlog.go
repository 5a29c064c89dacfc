// Package heldlog keeps back the result of a command that may have to run again, so that it is printed only once. The text stays in
// memory: it can hold secrets, and a full disk would cut it.
package heldlog

import (
	"io"
	"strings"
	"sync"
	"time"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/process"
)

const followInterval = 100 * time.Millisecond

// Log is one output of a command. What precedes the result, such as progress or the prompt of a program, is passed on while the
// command runs. It must be finished.
type Log struct {
	mutex sync.Mutex // guards text
	text  strings.Builder

	stop     chan struct{}
	stopped  chan struct{}
	repeated map[string]int // the lines that an earlier attempt has passed on
	passed   int            // bytes of text
}

// Hold creates a log. result matches the first line to keep back. earlier is what Passed has returned for an earlier attempt: those
// lines are not printed again.
func Hold(out io.Writer, result *lazyregexp.Regexp, earlier string) *Log {
	l := &Log{stop: make(chan struct{}), stopped: make(chan struct{}), repeated: map[string]int{}}
	for line := range strings.Lines(earlier) {
		l.repeated[line]++
	}
	go l.follow(out, result)
	return l
}

// Write adds output of the command.
func (l *Log) Write(text []byte) (int, error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.text.Write(text)
}

func (l *Log) follow(out io.Writer, result *lazyregexp.Regexp) {
	defer close(l.stopped)
	for size := 0; ; {
		select {
		case <-l.stop:
			return
		case <-time.After(followInterval):
		}
		all := l.All()
		text := all[l.passed:]
		if len(all) > size { // a pipe may have cut the last line. If no more follows, it is a prompt
			text = text[:strings.LastIndexByte(text, '\n')+1]
		}
		size = len(all)
		at := result.FindStringIndex(text)
		if at != nil {
			text = text[:at[0]]
		}
		l.passed += len(text)
		process.Print(out, l.withoutRepeated(text))
		if at != nil {
			return
		}
	}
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
	close(l.stop)
	<-l.stopped
	return l.withoutRepeated(l.All()[l.passed:])
}

// All returns what the command has written.
func (l *Log) All() string {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.text.String()
}

// Passed returns the part of All that Finish has not returned.
func (l *Log) Passed() string { return l.All()[:l.passed] }
