package bench

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/testtools"
	"rules_tf_mirror/tests/workspace"
)

var unitCount = flag.Int("units", 12, "number of Terragrunt units in BenchmarkWithMirror")

const withMirror = "bazel run --lockfile_mode=error --run_env=XDG_CACHE_HOME=\"$HOME/.cache\" @tf_toolchains//:with_mirror -- "

// BenchmarkWithMirror runs the same commands with and without with_mirror, each in a new clone: `terragrunt run --all plan` over
// aws units with applied states, and `init` and `plan` of one such root, with committed lock files or none. The plain tool links its
// providers from a plugin cache with -plugin-dir, which is its fastest way. Both sides find terraform and Terragrunt installed.
//
// "plain" and "warm" leave out restoring the cache, and "warm" has a running Bazel server. "plain-fresh" and "fresh" include
// it, and "fresh" starts without a server or an output base. CPU time includes the server's, and memory lists it apart.
//
//	unshare -rn go test ./tests/bench -run '^$' -bench WithMirror/terragrunt/committed -benchtime 1x -timeout 1h
func BenchmarkWithMirror(b *testing.B) {
	r := newTerragruntRepository(b, *unitCount)
	for _, c := range []struct {
		name, dir, command string
		plans              int
	}{
		{"terragrunt", "live", "terragrunt run --all --non-interactive -- plan -no-color -lock=false", *unitCount},
		{"root", "root", "sh -c 'terraform init -no-color && terraform plan -no-color -lock=false'", 1},
	} {
		b.Run(c.name, func(b *testing.B) {
			for _, lockFiles := range []string{"committed", "none"} {
				b.Run(lockFiles, func(b *testing.B) {
					r.in(b).compare(task{dir: c.dir, command: c.command, plans: c.plans, hasLockFiles: lockFiles == "committed"})
				})
			}
		})
	}
	b.Run("small", func(b *testing.B) { r.in(b).compareSmall() })
}

// task is a command whose plans find no changes.
type task struct {
	dir, command string
	plans        int
	hasLockFiles bool
}

func (r terragruntRepository) compare(t task) {
	var plain, restore, fresh, warm load
	for r.Loop() {
		theirs := r.newRunner(t)
		restore.add(theirs.measure(r.plugins.restoreStep(theirs.plugins()), 0))
		plain.add(theirs.measure(theirs.withPlugins()+t.command, t.plans))
		theirs.close()

		ours := r.newRunner(t)
		fresh.add(ours.measure(r.downloads.restoreStep(ours.ws.Downloads())+withMirror+t.command, t.plans))
		ours.clean(t)
		ours.measure(withMirror+"true", 0)
		warm.add(ours.measure(withMirror+t.command, t.plans))
		ours.close()
	}
	plainFresh := plain
	plainFresh.add(restore)
	plain.report(r.B, "plain")
	warm.report(r.B, "warm")
	plainFresh.report(r.B, "plain-fresh")
	fresh.report(r.B, "fresh")
	r.ReportMetric(plain.elapsed.Seconds()/warm.elapsed.Seconds(), "warm-speedup")
	r.ReportMetric(plainFresh.elapsed.Seconds()/fresh.elapsed.Seconds(), "fresh-speedup")
	r.ReportMetric(0, "ns/op")
}

// compareSmall alternates the wrapper and the bare tool on a root with hashicorp/random. Bazel only sets the variables, beforehand.
func (r terragruntRepository) compareSmall() {
	const (
		repetitions = 20
		command     = "rm -rf .terraform; terraform init -no-color; terraform plan -no-color"
	)
	job := r.newRunner(task{dir: "small", hasLockFiles: true})
	defer job.close()
	job.measure(r.plugins.restoreStep(job.plugins())+r.downloads.restoreStep(job.ws.Downloads())+
		withMirror+`--env=sh >"$HOME/variables"; bazel shutdown`, 0)
	var plain, wrapped load
	for r.Loop() {
		for range repetitions {
			plain.add(job.measure(job.withPlugins()+command, 1))
			wrapped.add(job.measure(`. "$HOME/variables"; `+command, 1))
		}
	}
	plain.report(r.B, "plain")
	wrapped.report(r.B, "wrapped")
	r.ReportMetric(wrapped.elapsed.Seconds()/plain.elapsed.Seconds(), "slowdown")
	r.ReportMetric(0, "ns/op")
}

// load is what some scripts have used.
type load struct {
	elapsed, cpu     time.Duration
	peakMB, serverMB float64 // the highest sum of the resident sets of a script's processes, and the Bazel server's at the end
}

func (l *load) add(other load) {
	l.elapsed += other.elapsed
	l.cpu += other.cpu
	l.peakMB = max(l.peakMB, other.peakMB)
	l.serverMB = max(l.serverMB, other.serverMB)
}

func (l load) report(b *testing.B, name string) {
	b.ReportMetric(l.elapsed.Seconds()/float64(b.N), name+"-s")
	b.ReportMetric(l.cpu.Seconds()/float64(b.N), name+"-cpu-s")
	b.ReportMetric(l.peakMB, name+"-MB")
	if l.serverMB > 0 {
		b.ReportMetric(l.serverMB, name+"-server-MB")
	}
}

// runner is a machine with a new clone, a new home directory and no Go.
type runner struct {
	terragruntRepository
	ws        *workspace.Workspace
	home, dir string
	env       []string
	close     func()
}

func (r terragruntRepository) newRunner(t task) runner {
	ws, home, remove := r.newJob()
	job := runner{terragruntRepository: r, ws: ws, home: home, dir: ws.Path(t.dir), close: func() {
		_ = ws.Shutdown(context.Background())
		remove()
	}}
	bin := filepath.Join(home, "bin")
	rc := fmt.Sprintf("startup %s\ncommon --repository_cache=%s\n", strings.Join(ws.Startup, " "), ws.RepositoryCache)
	r.must(os.WriteFile(filepath.Join(home, ".bazelrc"), []byte(rc), 0o644))
	r.must(os.Mkdir(bin, 0o755))
	launcher := fmt.Sprintf("#!/bin/sh\nHOME=%q exec %q --nohome_rc --bazelrc=%q --output_base=%q \"$@\"\n", // where Bazel is installed
		os.Getenv("HOME"), ws.Bazel, filepath.Join(home, ".bazelrc"), ws.OutputBase)
	r.must(os.WriteFile(filepath.Join(bin, "bazel"), []byte(launcher), 0o755))
	r.must(os.Symlink(testtools.Terraform(r), filepath.Join(bin, "terraform")))
	r.must(os.Symlink(r.terragrunt, filepath.Join(bin, "terragrunt")))
	job.env = append(append(ws.Env, r.s3.Environ()...), "HOME="+home, "PATH="+bin+":"+r.path,
		"TG_TF_PATH=terraform", "NO_PROXY=127.0.0.1", "no_proxy=127.0.0.1") // the proxy counts every other request
	job.clean(t)
	return job
}

func (j runner) plugins() string { return filepath.Join(j.home, "plugins") }

func (j runner) withPlugins() string {
	return fmt.Sprintf("export TF_CLI_ARGS_init=-plugin-dir=%q\n", j.plugins())
}

// clean leaves the task's directory as in a new clone.
func (j runner) clean(t task) {
	script := "git clean -qfdx ."
	if !t.hasLockFiles {
		script += "; find . -name .terraform.lock.hcl -delete"
	}
	j.run(j.script(j.dir, j.env, script))
}

// measure runs a script, which must make a number of plans without changes, and no request.
func (j runner) measure(script string, plans int) (l load) {
	serverBefore, _ := j.server()
	var output strings.Builder
	cmd := j.script(j.dir, j.env, script+"\nexit") // the shell stays the parent
	cmd.Stdout = &output
	cmd.Stderr = &output
	j.reg.Reset()
	start := time.Now()
	j.must(cmd.Start())
	var err error
	l.peakMB = testtools.PeakMB(cmd.Process.Pid, func() {
		err = cmd.Wait()
		l.elapsed = time.Since(start)
	})
	if made := strings.Count(output.String(), "No changes."); err != nil || made != plans {
		j.Fatalf("%s: %v, and %d plans without changes, want %d\n%s", script, err, made, plans, &output)
	}
	if requests := j.reg.Counts(); len(requests) > 0 {
		j.Errorf("%s has made requests: %v", script, requests)
	}
	serverAfter, serverMB := j.server()
	l.cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime() + serverAfter - serverBefore
	l.serverMB = serverMB
	return l
}

// server returns what the Bazel server has used, which is no child of a script. It returns zero if there is none.
func (j runner) server() (cpu time.Duration, residentMB float64) {
	text, _ := os.ReadFile(filepath.Join(j.ws.OutputBase, "server", "server.pid.txt"))
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		return 0, 0
	}
	residentMB, _ = testtools.ResidentMB(pid)
	return j.usage(strconv.Itoa(pid)).cpu, residentMB
}
