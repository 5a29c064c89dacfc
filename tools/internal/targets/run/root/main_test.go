package root

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
)

// TestMain runs the tests in parallel, each in a process of its own. They cannot use t.Parallel, because a root reads the working
// directory and the environment of its process. In a short run, and with -parallel=1 or a -run of subtests, all run in this process.
func TestMain(m *testing.M) {
	flag.Parse()
	isSerial := testtools.IsShortRun() || testFlag("parallel") == 1 || strings.Contains(testFlag("run").(string), "/")
	if isSerial || testFlag("list") != "" {
		os.Exit(isolate.Run(m))
	}
	code, err := runInProcesses(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	os.Exit(code)
}

func testFlag(name string) any { return flag.Lookup("test." + name).Value.(flag.Getter).Get() }

// runInProcesses keeps the last test for this process. That then reports the coverage of all, which share -test.gocoverdir.
func runInProcesses(m *testing.M) (code int, err error) {
	list, err := exec.Command(os.Args[0], fmt.Sprint("-test.list=(?:", testFlag("run"), ")")).Output()
	if err != nil {
		return 0, fmt.Errorf("list the tests that -run selects: %w", err)
	}
	names := strings.Fields(string(list))
	if len(names) < 2 {
		return isolate.Run(m), nil
	}
	last := len(names) - 1
	var (
		running sync.WaitGroup
		output  sync.Mutex
	)
	slots := make(chan struct{}, testFlag("parallel").(int))
	for _, name := range names[:last] {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			report, err := runInChild(name)
			output.Lock()
			defer output.Unlock()
			fmt.Print(report)
			if err != nil {
				fmt.Printf("%s: %v\n", name, err)
				code = 1
			}
		})
	}
	running.Wait()
	if err := flag.Set("test.run", "^"+names[last]+"$"); err != nil {
		return 0, err
	}
	// Without this list of inputs, which would lack those of the other processes, go test caches no result.
	if err := flag.Set("test.testlogfile", ""); err != nil {
		return 0, err
	}
	return max(code, isolate.Run(m)), nil
}

// packageSummary matches what a test binary prints about all of its tests. With -json, lines start with a control character.
var packageSummary = regexp.MustCompile(`(?m)^\x16?(PASS|FAIL|coverage: .*|testing: warning: no tests to run)\n`)

func runInChild(name string) (report string, err error) {
	flags := []string{"-test.run=^" + name + "$", "-test.parallel=1", "-test.coverprofile=", "-test.testlogfile="}
	out, err := exec.Command(os.Args[0], slices.Concat(os.Args[1:], flags)...).CombinedOutput()
	return packageSummary.ReplaceAllString(string(out), ""), err
}
