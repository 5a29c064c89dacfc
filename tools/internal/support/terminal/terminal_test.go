package terminal

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"rules_tf_mirror/tests/harness/testtools"
)

func TestLogHasNoEscapeSequences(t *testing.T) {
	var log strings.Builder
	s := New(&log)
	s.Busy("working")
	fmt.Fprintln(s, s.Paint(Red, "text"))
	s.SetStatus(nil)
	if log.String() != "text\n" || s.Width() != 0 {
		t.Errorf("got %q, width %d", &log, s.Width())
	}
}

func TestTerminalFollowsEnvironment(t *testing.T) {
	for _, c := range []struct {
		term, noColor string
		color, status bool
	}{{"xterm", "", true, true}, {"xterm", "1", false, true}, {"dumb", "", false, false}} {
		t.Setenv("TERM", c.term)
		t.Setenv("NO_COLOR", c.noColor)
		file, shown := testtools.OpenTerminal(t, 10)
		s := New(file)
		width := s.Width()
		s.SetStatus(func(int) string { return "0123456789 and more" })
		s.SetStatus(nil)
		fmt.Fprint(s, s.Paint(Red, "text"))
		text := shown()
		if width != 10 || strings.Contains(text, "\x1b[31m") != c.color || strings.Contains(text, "012345678…") != c.status {
			t.Errorf("%+v: width %d, %q", c, width, text)
		}
	}
}

func TestStatusStaysBelowTextAndOffPrompts(t *testing.T) {
	var out strings.Builder
	s := &Screen{out: &out, redraws: true}
	synctest.Test(t, func(*testing.T) {
		s.SetStatus(func(int) string { return "S" })
		fmt.Fprint(s, "line\n")
		fmt.Fprint(s, "prompt: ")
		time.Sleep(time.Minute)
		s.SetStatus(nil)
	})
	drawn := fmt.Sprintf(drawStatus, "S")
	if want := drawn + eraseStatus + "line\n" + drawn + eraseStatus + "prompt: "; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}

func TestHeld(t *testing.T) {
	for _, c := range []struct {
		takes time.Duration
		fails bool
		want  string
	}{{time.Second, false, ""}, {time.Second, true, "ab"}, {time.Hour, false, "ab"}} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			held := Hold(&out, time.Minute)
			fmt.Fprint(held, "a")
			time.Sleep(c.takes)
			fmt.Fprint(held, "b")
			if held.End(c.fails); out.String() != c.want {
				t.Errorf("%+v: got %q", c, &out)
			}
		})
	}
}

func TestFollower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lines := make(chan string) // a reader that is not ready
		f := Follow(func(line string) { lines <- line })
		for _, text := range []string{"one\r\ntw", "o\n", "\nContinue? "} {
			fmt.Fprint(f, text)
			synctest.Wait()
		}
		got := []string{<-lines, <-lines, <-lines, <-lines}
		fmt.Fprint(f, "last")
		go f.Close()
		if got = append(got, <-lines); !slices.Equal(got, []string{"one", "two", "", "Continue? ", "last"}) {
			t.Errorf("got %q", got)
		}
	})
}
