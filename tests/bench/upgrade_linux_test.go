package bench

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
)

// upgradeProviders is the number of providers of an upgradeJob. Each directory requires one.
const upgradeProviders = 10

// upgradeJob has committed a lock with some arguments. Since then, acme/p000 has had a release. Each format names that many directories.
func upgradeJob(b *testing.B, directories int, lockArgs string, formats ...string) *job {
	j := &job{reg: registry.Start(b), dir: b.TempDir(), helper: testtools.Helper(b)}
	host := j.reg.Host("registry.terraform.io")
	publish := func(i int, version string) {
		host.Provider(fmt.Sprintf("acme/p%03d", i)).Version(version, platforms).EachZip(func(z *registry.Zip) { z.Size(packageSize) })
	}
	for i := range upgradeProviders {
		publish(i, "1.0.0")
	}
	for i := range directories {
		for _, format := range formats {
			j.writeBelow(b, fmt.Sprintf(format, i)+"/main.tf", fmt.Sprintf(requires, i%upgradeProviders, "~> 1.0"))
		}
	}
	j.write(b, ".gitignore", "/.cache\n.terraform/\n") // this is also the home directory
	j.writeBelow(b, ".cache/plugins/README", "")
	j.write(b, "MODULE.bazel.lock", "{\n  \"lockFileVersion\": 26,\n  \"moduleExtensions\": {},\n  \"facts\": {}\n}\n")
	var entries []map[string]any
	for i := range upgradeProviders {
		entries = append(entries, map[string]any{"source": fmt.Sprintf("acme/p%03d", i), "version": "~> 1.0", "gathered": true})
	}
	j.writeJSON(b, "request.json", map[string]any{
		"schema": 1, "tool": "terraform", "platforms": platforms, "mirror_json": "providers.json", "providers": entries, "has_facts": true,
	})
	j.run(b, j.command(b, "git", "init -q"))
	j.run(b, j.command(b, j.helper, lockArgs))
	j.run(b, j.command(b, "git", "add -A"))
	j.run(b, j.command(b, "git", "commit -qm a"))
	publish(0, "1.1.0")
	host.SetLatency(latency)
	j.reg.Host("releases.registry.terraform.io").SetLatency(latency)
	return j
}

// measureUpgrade runs commands from the committed state, once more than it counts so that caches are warm.
func (j *job) measureUpgrade(b *testing.B, commands func() []*exec.Cmd) {
	for _, cmd := range commands() {
		j.run(b, cmd)
	}
	j.run(b, j.command(b, "git", "grep -qF 1.1.0"))
	var wall, cpu time.Duration
	var requests int
	for b.Loop() {
		j.run(b, j.command(b, "git", "checkout -q ."))
		start := time.Now()
		for _, cmd := range commands() {
			sent, _ := j.run(b, cmd)
			requests += sent
			cpu += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		}
		wall += time.Since(start)
	}
	b.ReportMetric(float64(requests)/float64(b.N), "requests/op")
	b.ReportMetric(cpu.Seconds()/float64(b.N), "cpu-s/op")
	b.ReportMetric(wall.Seconds()/float64(b.N), "s/op")
	b.ReportMetric(0, "ns/op") // leaves the column out
}

// BenchmarkUpgrade upgrades a provider that a tenth of the directories require. Terraform runs only in those, with a warm plugin cache.
//
//	go test -run '^$' -bench Upgrade -benchtime 2x ./tests/bench
func BenchmarkUpgrade(b *testing.B) {
	const withLockFiles = lockPattern + " --dependency-lock .../.terraform.lock.hcl"
	for _, c := range []struct {
		name, args  string
		directories int
	}{{"1000/tfmirror", lockPattern, 1000}, {"100/tfmirror_lock_files", withLockFiles, 100}, {"100/tfmirror", lockPattern, 100}} {
		if *onlySmallest && c.directories > 100 {
			continue
		}
		b.Run(c.name, func(b *testing.B) {
			j := upgradeJob(b, c.directories, c.args, "d%d")
			j.measureUpgrade(b, func() []*exec.Cmd { return []*exec.Cmd{j.command(b, j.helper, c.args+" --upgrade=acme/p000")} })
		})
	}
	b.Run("100/terraform", func(b *testing.B) {
		terraform := testtools.Terraform(b)
		j := upgradeJob(b, 100, withLockFiles, "d%d")
		j.measureUpgrade(b, func() (commands []*exec.Cmd) {
			for i := 0; i < 100; i += upgradeProviders {
				lock := "providers lock -enable-plugin-cache -platform=" + strings.Join(platforms, " -platform=")
				for _, args := range []string{"init -upgrade", lock} {
					cmd := j.command(b, terraform, fmt.Sprintf("-chdir=d%d %s", i, args))
					cmd.Env = append(cmd.Env, "TF_PLUGIN_CACHE_DIR="+filepath.Join(j.dir, ".cache/plugins"))
					commands = append(commands, cmd)
				}
			}
			return commands
		})
	})
}

// BenchmarkPromotion gives 1,000 directories the versions of 1,000 others. A plain upgrade of the same directories takes turns with it, and
// has to write the same files. In the last layout, no directory has a twin, so each follows all 1,000.
//
//	go test -run '^$' -bench Promotion -benchtime 5x ./tests/bench
func BenchmarkPromotion(b *testing.B) {
	for _, c := range []struct{ name, dev, prod string }{
		{"environment_first", "dev/d%d", "prod/d%d"}, {"environment_last", "d%d/dev", "d%d/prod"}, {"no_twins", "dev/d%d", "prod/p%d"},
	} {
		b.Run(c.name, func(b *testing.B) {
			j := upgradeJob(b, 1000, lockPattern, c.dev, c.prod)
			j.run(b, j.command(b, j.helper, lockPattern+" --upgrade --root=//**/dev/..."))
			j.run(b, j.command(b, "git", "commit -qam dev"))
			upgradeProd := func(flag string) time.Duration {
				j.run(b, j.command(b, "git", "restore --source=HEAD ."))
				cmd := j.command(b, j.helper, lockPattern+" --upgrade --root=//**/prod/... "+flag)
				j.run(b, cmd)
				return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
			}
			var plain, promoted time.Duration
			for b.Loop() {
				plain += upgradeProd("")
				j.run(b, j.command(b, "git", "add -A"))
				promoted += upgradeProd("--like=//**/dev/...")
				j.run(b, j.command(b, "git", "diff --exit-code"))
			}
			b.ReportMetric(promoted.Seconds()/float64(b.N), "cpu-s/op")
			b.ReportMetric(promoted.Seconds()/plain.Seconds(), "cpu/plain")
			b.ReportMetric(0, "ns/op") // leaves the column out
		})
	}
}
