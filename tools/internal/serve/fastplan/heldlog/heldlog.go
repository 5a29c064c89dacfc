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

// Log collects one output stream of a command. What precedes the result, such as progress or the prompt of a program, is passed on while
// the command runs. The caller must call Finish.
type Log struct {
	mutex sync.Mutex // guards text
	text  strings.Builder

	stop     chan struct{}
	stopped  chan struct{}
	repeated map[string]int // the lines that an earlier attempt has passed on
	passed   int            // bytes of text
}

// Hold returns a Log that passes its text on to out, up to the first match of result, and keeps the rest back. earlier is what Passed has
// returned for an earlier attempt. Its lines are not printed again. It starts a goroutine, which runs until that match or until Finish.
func Hold(out io.Writer, result *lazyregexp.Regexp, earlier string) *Log {
	l := &Log{stop: make(chan struct{}), stopped: make(chan struct{}), repeated: map[string]int{}}
	for line := range strings.Lines(earlier) {
		l.repeated[line]++
	}
	go l.follow(out, result)
	return l
}

// Write appends output of the command to the log. It prints nothing itself.
func (l *Log) Write(text []byte) (int, error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.text.Write(text)
}

// follow passes new text on to out ten times a second, until result matches or Finish is called. It passes on an incomplete line only if no
// more text has followed within one interval, because that line is then a prompt.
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

// withoutRepeated returns text without the lines that the earlier attempt has printed. It drops each line only as often as that attempt had
// it.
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

// Finish stops passing text on, and returns the text that has not been passed on, without the lines of the earlier attempt. It prints
// nothing. It waits for a print that is under way, and must be called only once.
func (l *Log) Finish() string {
	close(l.stop)
	<-l.stopped
	return l.withoutRepeated(l.All()[l.passed:])
}

// All returns everything that the command has written so far.
func (l *Log) All() string {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.text.String()
}

// Passed returns the beginning of All that was passed on while the command ran. Call it after Finish.
func (l *Log) Passed() string { return l.All()[:l.passed] }
