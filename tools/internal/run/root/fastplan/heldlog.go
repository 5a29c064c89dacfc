package fastplan

import (
	"io"
	"os"
	"regexp"
	"time"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// firstDiagnostic matches the line with which an error starts, with and without color, and the banner of a crash.
var firstDiagnostic = regexp.MustCompile(`(?m)^.*╷|^\n?(Error: |Failed to marshal |!!!!)`)

const followInterval = 100 * time.Millisecond

// heldLog is the standard error of a command that may have to run again. What precedes the first diagnostic, such as the prompt
// of a program, is passed on while the command runs.
type heldLog struct {
	file *os.File // a pipe would kill terraform with this process, before it unlocks the state
	stop chan struct{}
	rest chan string
}

func holdLog(name string, out io.Writer) (*heldLog, error) {
	file, err := os.Create(name)
	if err != nil {
		return nil, err
	}
	l := &heldLog{file: file, stop: make(chan struct{}), rest: make(chan string)}
	go l.follow(out)
	return l, nil
}

func (l *heldLog) follow(out io.Writer) {
	passed := 0
	unseen := func() string {
		text := fsutil.Load(l.file.Name())
		return text[min(passed, len(text)):]
	}
	for {
		select {
		case <-l.stop:
			l.rest <- unseen()
			return
		case <-time.After(followInterval):
		}
		text := unseen()
		if at := firstDiagnostic.FindStringIndex(text); at != nil {
			text = text[:at[0]]
		}
		if text != "" {
			_, _ = io.WriteString(out, text)
			passed += len(text)
		}
	}
}

// lacksSchema reports whether the command has missed a type, whether or not that has been passed on.
func (l *heldLog) lacksSchema() bool { return tfcli.Log(fsutil.Load(l.file.Name())).LacksSchema() }

// finish returns what has not been passed on.
func (l *heldLog) finish() string {
	l.file.Close()
	close(l.stop)
	return <-l.rest
}
