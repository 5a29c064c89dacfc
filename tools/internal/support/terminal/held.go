package terminal

import (
	"bytes"
	"io"
	"sync"
	"time"
)

// Held keeps back the output of a program, which matters only if the program fails or is slow.
type Held struct {
	out   io.Writer
	timer *time.Timer

	mutex      sync.Mutex
	pending    bytes.Buffer
	isReleased bool
}

// Hold returns a writer that passes its text to out once the delay is over. A nil out discards it.
func Hold(out io.Writer, delay time.Duration) *Held {
	h := &Held{out: out}
	if out == nil {
		h.out = io.Discard
	}
	h.timer = time.AfterFunc(delay, h.release)
	return h
}

// Write never fails: the program goes on if nobody reads its output.
func (h *Held) Write(text []byte) (int, error) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.pending.Write(text)
	if h.isReleased {
		_, _ = h.pending.WriteTo(h.out)
	}
	return len(text), nil
}

// End follows the program's exit. It drops what is still held, unless that is to be shown.
func (h *Held) End(show bool) {
	if wasHeld := h.timer.Stop(); show || !wasHeld {
		h.release()
	}
}

func (h *Held) release() {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.isReleased = true
	_, _ = h.pending.WriteTo(h.out)
}
