package schemacache

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func processesIn(dir string) (count int) {
	links, _ := filepath.Glob("/proc/[0-9]*/cwd")
	for _, link := range links {
		if target, _ := os.Readlink(link); target == fsutil.RealPath(dir) {
			count++
		}
	}
	return count
}

func TestCloseEndsProvider(t *testing.T) {
	o := newModule(t, terraformHost, pet, record(t, "random"))
	s := Start(t.Context(), o)
	before := processesIn(o.Dir)
	s.Close()
	if after := processesIn(o.Dir); before != 1 || after != 0 {
		t.Errorf("%d processes before Close and %d after, want 1 and 0", before, after)
	}
}

func TestProviderDiesWithKilledParent(t *testing.T) {
	const variable = "SCHEMACACHE_OPTIONS"
	if text := os.Getenv(variable); text != "" { // the process to be killed
		var o Options
		must(t, json.Unmarshal([]byte(text), &o))
		o.Log = os.Stdout
		defer Start(t.Context(), o).Close()
		_, err := io.Copy(io.Discard, os.Stdin)
		must(t, err)
		return
	}
	o := newModule(t, terraformHost, pet, record(t, "random"))
	o.Log = nil
	text, err := json.Marshal(o)
	must(t, err)
	parent := exec.CommandContext(t.Context(), os.Args[0], "-test.run="+t.Name())
	parent.Env = isolate.Environ(t.TempDir(), variable+"="+string(text))
	_, err = parent.StdinPipe()
	must(t, err)
	log, err := parent.StdoutPipe()
	must(t, err)
	must(t, parent.Start())
	if line, _ := bufio.NewReader(log).ReadString('\n'); processesIn(o.Dir) != 1 {
		t.Fatalf("the provider is not running: %s", line)
	}
	must(t, parent.Process.Kill())
	_ = parent.Wait()
	for deadline := time.Now().Add(time.Minute); processesIn(o.Dir) > 0; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the provider outlived its parent")
		}
	}
}

func TestCrashFailsWithStackTrace(t *testing.T) {
	p := record(t, "random")
	o := newModule(t, terraformHost, pet, p)
	script := fmt.Sprintf("#!/bin/sh\n'%s'\necho noise >&2\necho 'panic: boom' >&2\n", p.binary)
	must(t, fsutil.Write(binaryPath(o.PluginDir, random), []byte(script), 0o755))
	var log bytes.Buffer
	o.Args, o.Log = []string{"validate", "-json"}, &log
	s := Start(t.Context(), o)
	if log.Len() > 0 {
		t.Errorf("with -json, the log starts with %q", &log)
	}
	first, err := s.proxies[0].shared.process()
	must(t, err)
	first.kill()
	got := run(t, testtools.Terraform(t), o, s.Environ())
	s.Close()
	if got.Exit != 1 || !strings.Contains(log.String(), "panic: boom") || strings.Contains(log.String(), "noise") {
		t.Errorf("exit code %d, log:\n%s", got.Exit, &log)
	}
}
