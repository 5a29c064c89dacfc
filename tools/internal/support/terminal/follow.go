package terminal

import (
	"bytes"
	"strings"
	"sync"
	"time"
)

// patience is how long an unfinished line, such as a question or a row of dots, waits for its end.
const patience = time.Second

// Follower passes on the output of a running program line by line. A slow or absent reader never holds up that program.
type Follower struct {
	print   func(line string)
	written chan struct{}
	done    chan struct{}

	mutex   sync.Mutex
	pending bytes.Buffer
}

// Follow returns a writer that calls print for each line, without its ending. It must be closed.
func Follow(print func(line string)) *Follower {
	f := &Follower{print: print, written: make(chan struct{}, 1), done: make(chan struct{})}
	go f.run()
	return f
}

// Write never blocks or fails.
func (f *Follower) Write(text []byte) (int, error) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	select {
	case f.written <- struct{}{}:
	default:
	}
	return f.pending.Write(text)
}

// Close returns when everything is printed.
func (f *Follower) Close() {
	close(f.written)
	<-f.done
}

func (f *Follower) run() {
	defer close(f.done)
	var overdue <-chan time.Time
	for {
		select {
		case _, isOpen := <-f.written:
			if !isOpen {
				f.flush(true)
				return
			}
			if f.flush(false) || overdue == nil { // what is left has begun just now
				overdue = time.After(patience)
			}
		case <-overdue:
			f.flush(true)
			overdue = nil
		}
	}
}

// flush prints the complete lines, or all text. It reports whether there was any.
func (f *Follower) flush(all bool) bool {
	f.mutex.Lock()
	end := f.pending.Len()
	if !all {
		end = bytes.LastIndexByte(f.pending.Bytes(), '\n') + 1
	}
	text := string(f.pending.Next(end))
	f.mutex.Unlock()
	for line := range strings.Lines(text) {
		f.print(strings.TrimRight(line, "\r\n"))
	}
	return text != ""
}
