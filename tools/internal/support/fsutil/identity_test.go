package fsutil

import (
	"testing"
	"time"
)

func TestIdentityIsSettledAfterATickOfTheClock(t *testing.T) {
	whole := time.Unix(1_800_000_000, 0)
	fine := whole.Add(1234)
	for _, c := range []struct {
		changed time.Time
		age     time.Duration
		want    bool
	}{
		{fine, -time.Hour, false},
		{fine, 0, false},
		{fine, 10 * time.Millisecond, false},
		{fine, time.Second, true},
		{whole, 2 * time.Second, false},
		{whole, 3 * time.Second, true},
	} {
		if got := (Identity{Changed: c.changed.UnixNano()}).IsSettled(c.changed.Add(c.age)); got != (c.want && HasChangeTime) {
			t.Errorf("%v after %v: got %v", c.age, c.changed, got)
		}
	}
}
