package main

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/harness/testtools"
)

const standIns = `package a

import ("os"; "testing"; "time")

func TestMain(m *testing.M) { m.Run() }
func Testify() {}
func TestPasses(t *testing.T) {
	if _, err := os.Stat("a_test.go"); err != nil || os.Getenv("TEST_GIVEN") == "" || testing.Short() { t.Fail() }
}
func TestSkips(t *testing.T) { t.Skip() }
func TestFails(t *testing.T) { t.Fail() }
func TestWaits(t *testing.T) {
	for os.Getenv("TEST_GIVEN") == "wait" { t.Log("waiting"); time.Sleep(10 * time.Millisecond) }
}
`

func enterStandIns(t *testing.T) {
	testtools.RequireCheckout(t) // for the go command
	t.Chdir(writeFiles(t, map[string]string{
		"go.mod": "module m\n\ngo 1.27\n", "a/a_test.go": standIns,
		"b/b_test.go": "package b\n\nimport \"testing\"\n\nfunc TestBroken(*testing.T) { absent() }\n",
	}))
}

func TestOrder(t *testing.T) {
	enterStandIns(t)
	list := func(order string) []test {
		queue, err := listTests(t.Context(), []string{"./b", "./a,./b"}, order, map[string]bool{"m/a TestPasses": true})
		if err != nil || len(queue) != 4 || queue[0].name != "TestBroken" {
			t.Fatalf("got %v and %v, want the test of b and then three of a", queue, err)
		}
		return queue
	}
	if first := list("1"); !slices.Equal(first, list("1")) || slices.Equal(first, list("2")) {
		t.Errorf("the order %v must depend on the word, and on nothing else", first)
	}
}

func TestSecondRunContinuesTheFirst(t *testing.T) {
	testtools.Long(t)
	enterStandIns(t)
	o := options{budget: 0, grace: time.Hour, jobs: 2, hang: time.Hour, results: t.TempDir(), groups: []string{"./a", "./b"}}
	expect := func(given string, want map[outcome]string) {
		t.Helper()
		o.environ = func() ([]string, error) { return []string{"TEST_GIVEN=" + given}, nil }
		tests, err := run(t.Context(), o)
		for _, all := range tests {
			slices.SortFunc(all, func(a, b test) int { return strings.Compare(a.name, b.name) })
		}
		if diff := cmp.Diff(want, namesOf(tests)); err != nil || diff != "" {
			t.Fatalf("error %v (-want +got):\n%s", err, diff)
		}
	}
	expect("", map[outcome]string{leftOut: "TestBroken TestFails TestPasses TestSkips TestWaits "})
	if names, _ := os.ReadFile(filepath.Join(o.results, "left-out.txt")); len(bytes.Fields(names)) != 2*5 {
		t.Errorf("left-out.txt names:\n%s", names)
	}
	o.budget = time.Hour
	expect("go", map[outcome]string{passed: "TestPasses TestWaits ", skipped: "TestSkips ", failed: "TestBroken TestFails "})
	expect("go", map[outcome]string{skipped: "TestSkips ", failed: "TestBroken TestFails "})

	// Any delay of the others would count as hanging too, so only TestWaits is left for this run.
	o.hang, o.groups = 200*time.Millisecond, []string{"./a"}
	o.results = writeFiles(t, map[string]string{
		"slow.json": strings.ReplaceAll(eventsOf("pass:TestPasses pass:TestSkips pass:TestFails"), `"p"`, `"m/a"`),
	})
	expect("wait", map[outcome]string{failed: "TestWaits "})
}
