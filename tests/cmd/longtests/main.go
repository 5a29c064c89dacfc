// Command longtests runs as many tests as fit into a budget of time, each top-level test in a process of its own:
//
//	longtests [-budget 45m] [-order WORD] [-results DIRECTORY] GROUP...
//
// A group is one or more package patterns, separated by commas. The groups run from first to last, and -order shuffles the tests within
// each. The command omits the tests that have passed according to the events in the directory of results, and adds its own events there.
// So a second run continues the first. The file left-out.txt in that directory names the tests for which the time did not suffice.
//
// It fails if a test fails, hangs or cannot be built.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"

	"rules_tf_mirror/tests/harness/testtools"
)

type options struct {
	limits
	hang           time.Duration
	order, results string
	groups         []string
	environ        func() ([]string, error) // returns further variables for the tests, and is called only if a test starts
}

func main() {
	log.SetFlags(0)
	log.SetPrefix("longtests: ")
	o := options{environ: testtools.BuiltVariables}
	flag.DurationVar(&o.budget, "budget", 45*time.Minute, "start no test after this time")
	flag.DurationVar(&o.grace, "grace", 5*time.Minute, "stop a test that still runs this long after the budget, and count it as left out")
	flag.DurationVar(&o.hang, "hang", 20*time.Minute, "fail a test if no part of it starts or ends for this long")
	flag.IntVar(&o.jobs, "jobs", runtime.GOMAXPROCS(0), "run this many tests at once")
	flag.StringVar(&o.order, "order", "", "shuffle the tests by this `WORD`, such as a commit's ID")
	flag.StringVar(&o.results, "results", os.Getenv("TEST_RESULTS"), "the `DIRECTORY` with the events of go test -json")
	flag.Parse()
	if o.groups = flag.Args(); len(o.groups) == 0 || o.results == "" || o.jobs < 1 {
		log.Fatal("name at least one package, and set -results or TEST_RESULTS. -jobs must be positive")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	tests, err := run(ctx, o)
	if err != nil {
		log.Fatal(err)
	}
	for _, t := range tests[failed] {
		fmt.Println("FAIL", t)
	}
	fmt.Printf("%d passed, %d skipped, %d failed and %d left out, with -order=%s\n",
		len(tests[passed]), len(tests[skipped]), len(tests[failed]), len(tests[leftOut]), o.order)
	if len(tests[failed]) > 0 || ctx.Err() != nil {
		os.Exit(1)
	}
}

// run returns the tests by their outcome, except those that had passed before.
func run(ctx context.Context, o options) (map[outcome][]test, error) {
	start := time.Now()
	if err := os.MkdirAll(o.results, 0o755); err != nil {
		return nil, err
	}
	hasPassed, err := readPassed(o.results)
	if err != nil {
		return nil, err
	}
	queue, err := listTests(ctx, o.groups, o.order, hasPassed)
	if err != nil {
		return nil, err
	}
	r, err := newRunner(o)
	if err != nil {
		return nil, err
	}
	fmt.Printf("%d tests have not passed yet\n", len(queue))
	tests := schedule(ctx, queue, start, o.limits, r.build)
	var names strings.Builder
	for _, t := range tests[leftOut] {
		fmt.Fprintln(&names, t)
	}
	return tests, errors.Join(r.close(), os.WriteFile(filepath.Join(o.results, "left-out.txt"), []byte(names.String()), 0o644))
}
