package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func writeFiles(t *testing.T, files map[string]string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// eventsOf takes words such as pass:TestA.
func eventsOf(words string) (lines string) {
	for word := range strings.FieldsSeq(words) {
		action, name, _ := strings.Cut(word, ":")
		lines += fmt.Sprintf(`{"Action":%q,"Package":"p","Test":%q}`+"\n", action, name)
	}
	return lines
}

func TestOnlyWholeRunsHavePassed(t *testing.T) {
	got, err := readPassed(writeFiles(t, map[string]string{
		"short.json":     eventsOf("pass:Short skip:Long skip:PartlyLong/b pass:PartlyLong skip:Later pass:"),
		"slow.json":      eventsOf("pass:Later skip:WithoutTool/b pass:WithoutTool pass:Failed/a fail:Failed pass:Killed/a") + `{"Act`,
		"sample.json":    eventsOf("pass:Sampled/a pass:Sampled pass:Whole"),
		"sample.partial": "Sampled\n",
		"all-named.json": eventsOf("pass:Selected"),
		"further.json":   eventsOf("fail:Repaired pass:Repaired pass:FailedAtExit fail:FailedAtExit"),
	}))
	want := []string{"p Later", "p Repaired", "p Short", "p Whole", "p WithoutTool"}
	if got := slices.Sorted(maps.Keys(got)); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}

func TestJudge(t *testing.T) {
	for _, c := range []struct {
		events string
		err    error
		want   outcome
	}{
		{"skip:A/a pass:A", nil, passed},
		{"skip:A", nil, skipped},
		{"pass:", nil, failed}, // the binary has no such test
		{"pass:A", os.ErrInvalid, failed},
		{"pass:A/a", errHangs, failed},
		{"pass:A/a fail:", errStopped, leftOut},
		{"fail:A/a", errStopped, failed},
	} {
		if got, _ := judge(test{name: "A"}, []byte(eventsOf(c.events)), c.err); got != c.want {
			t.Errorf("%s with %v: got %s, want %s", c.events, c.err, got, c.want)
		}
	}
}
