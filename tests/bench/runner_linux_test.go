package bench

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tests/harness/workspace"
)

// task is a command that makes some plans.
type task struct {
	dir, command string
	plans        int
	hasLockFiles bool
}

// load is what some scripts have used.
type load struct {
	elapsed, cpu     time.Duration
	peakMB, serverMB float64 // the highest sum of the resident sets of a script's processes, and the Bazel server's at the end
	writtenMB        float64 // by a script's processes to a disk, which a tmpfs is not
	requests         int
}

func (l *load) add(other load) {
	l.elapsed += other.elapsed
	l.cpu += other.cpu
	l.requests += other.requests
	l.peakMB = max(l.peakMB, other.peakMB)
	l.writtenMB = max(l.writtenMB, other.writtenMB)
	l.serverMB = max(l.serverMB, other.serverMB)
}

func (l load) report(b *testing.B, name string) {
	b.ReportMetric(l.elapsed.Seconds()/float64(b.N), name+"-s")
	b.ReportMetric(l.cpu.Seconds()/float64(b.N), name+"-cpu-s")
	b.ReportMetric(l.peakMB, name+"-MB")
	b.ReportMetric(float64(l.requests)/float64(b.N), name+"-requests")
	if l.serverMB > 0 {
		b.ReportMetric(l.serverMB, name+"-server-MB")
	}
}

// runner is a machine with a new clone, a new home directory and no Go.
type runner struct {
	*comparison
	ws        *workspace.Workspace
	home, dir string
	env       []string
	isOnline  bool
}

func (c *comparison) newRunner(t task) runner {
	home := c.TempDir()
	ws, err := c.ws.NewJob(c.Context(), home)
	c.must(err)
	ws.RepositoryCache = filepath.Join(home, ".cache/bazel-downloads") // as in docs/integrations/ci.md
	rc := fmt.Sprintf("startup %s\ncommon --repository_cache=%s\n", strings.Join(ws.Startup, " "), ws.RepositoryCache)
	if ws.Bazelrc != "" {
		rc += "import " + ws.Bazelrc + "\n"
	}
	c.must(os.WriteFile(filepath.Join(home, ".bazelrc"), []byte(rc), 0o644))
	launcher := filepath.Join(home, "bin", "bazel")
	c.must(os.Mkdir(filepath.Dir(launcher), 0o755))
	// Bazel stays where it is installed, also when with_mirror starts it with the job's cache.
	text := fmt.Sprintf("#!/bin/sh\nunset XDG_CACHE_HOME\nHOME=%q exec %q --nohome_rc --bazelrc=%q --output_base=%q \"$@\"\n",
		os.Getenv("HOME"), ws.Bazel, filepath.Join(home, ".bazelrc"), ws.OutputBase)
	c.must(os.WriteFile(launcher, []byte(text), 0o755))
	job := runner{comparison: c, ws: ws, home: home, dir: ws.Path(t.dir)}
	job.env = append(c.environ(ws.Env, home), "BAZEL="+launcher, "RUNNER_TEMP="+home, "TG_TF_PATH=terraform")
	c.Cleanup(job.close) // after a failure
	job.clean(t)
	return job
}

// online returns the runner for a script that may make requests.
func (j runner) online() runner {
	j.isOnline = true
	return j
}

func (j runner) close() {
	if _, err := os.Stat(j.ws.OutputBase); err == nil {
		_ = j.ws.Shutdown(context.Background())
	}
	j.must(workspace.RemoveAll(j.home))
}

func (j runner) pluginDir() string { return filepath.Join(j.home, "plugins") }

func (j runner) restorePlugins() string { return j.plugins.restoreStep(j.pluginDir()) }

func (j runner) restoreDownloads() string { return j.downloads.restoreStep(j.ws.Downloads()) }

// withPlugins makes init link from the restored plugin cache with -plugin-dir. That is faster than TF_PLUGIN_CACHE_DIR, and asks no
// registry.
func (j runner) withPlugins() string {
	return fmt.Sprintf("export TF_CLI_ARGS_init=-plugin-dir=%q\n", j.pluginDir())
}

// clean leaves the task's directory as in a new clone.
func (j runner) clean(t task) {
	script := "git clean -qfdx ."
	if !t.hasLockFiles {
		script += "; git rm -qf --ignore-unmatch '*.terraform.lock.hcl'; echo .terraform.lock.hcl > .gitignore"
	}
	j.run(j.script(j.dir, j.env, script))
}

// measure runs a script, which must make a number of plans, and no request unless the runner is online.
func (j runner) measure(script string, plans int) (l load) {
	serverBefore, _ := j.server()
	var output strings.Builder
	cmd := j.script(j.dir, j.env, script+"\nexit") // the shell stays the parent
	cmd.Stdout = &output
	cmd.Stderr = &output
	j.reg.Reset()
	syscall.Sync() // or this script would pay for the gigabytes that an earlier step has written
	start := time.Now()
	j.must(cmd.Start())
	var err error
	l.peakMB = testtools.PeakMB(cmd.Process.Pid, func() {
		err = cmd.Wait()
		l.elapsed = time.Since(start)
	})
	if made := strings.Count(output.String(), j.planned); err != nil || made != plans {
		j.Fatalf("%s: %v, and %d plans with %q, want %d\n%s", script, err, made, j.planned, plans, &output)
	}
	l.requests = j.reg.Count(registry.Filter{NotEndpoint: registry.EndpointConnect})
	if requests := j.reg.Counts(); len(requests) > 0 && !j.isOnline {
		j.Errorf("%s has made requests: %v", script, requests)
	}
	serverAfter, serverMB := j.server()
	l.cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime() + serverAfter - serverBefore
	l.serverMB = serverMB
	l.writtenMB = float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Oublock) * 512 / 1e6
	return l
}

// server returns what the Bazel server has used, which is no child of a script. It returns zero if there is none.
func (j runner) server() (cpu time.Duration, residentMB float64) {
	text, _ := os.ReadFile(filepath.Join(j.ws.OutputBase, "server", "server.pid.txt"))
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		return 0, 0
	}
	const tick = 10 * time.Millisecond
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	j.must(err)
	afterName := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	for _, field := range afterName[11:15] { // utime, stime, cutime and cstime
		ticks, err := strconv.Atoi(field)
		j.must(err)
		cpu += time.Duration(ticks) * tick
	}
	residentMB, _ = testtools.ResidentMB(pid)
	return cpu, residentMB
}
