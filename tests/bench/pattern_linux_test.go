package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"rules_tf_mirror/tests/registry"
	"rules_tf_mirror/tests/testtools"
)

// patternJob is a repository without BUILD files. Of every ten directories, four are root modules, of which two have a committed lock
// file, two are Terragrunt units, and four are modules that those call. All call one shared module.
func patternJob(b *testing.B, directories int) *job {
	j := &job{reg: registry.Start(b), dir: b.TempDir(), helper: testtools.Helper(b)}
	write := func(name, text string) {
		if err := os.MkdirAll(filepath.Join(j.dir, filepath.Dir(name)), 0o755); err != nil {
			b.Fatal(err)
		}
		j.write(b, name, text)
	}
	for i := range providers {
		for _, version := range []string{"1.0.0", "1.1.0"} {
			j.reg.Host("registry.terraform.io").Provider(fmt.Sprintf("acme/p%03d", i)).Version(version, platforms)
		}
	}
	const requires = "terraform {\n  required_providers {\n    p = { source = \"acme/p%03d\", version = %q }\n  }\n}\n"
	write("shared/main.tf", fmt.Sprintf(requires, 0, ">= 1.0"))
	for i := range directories {
		dir, name := fmt.Sprintf("team%d/d%d/", i/10, i%10), 1+i/10%(providers-1)
		switch kind := i % 10; {
		case kind < 4:
			write(dir+"main.tf", fmt.Sprintf(requires, name, ">= 1.0")+"module \"shared\" { source = \"../../shared\" }\n")
		case kind < 6:
			write(dir+"terragrunt.hcl", fmt.Sprintf("terraform {\n  source = \"../d%d\"\n}\n", kind-4))
		default:
			write(dir+"main.tf", fmt.Sprintf(requires+"module \"m\" { source = \"../d%d\" }\n", name, "~> 1.0", kind-6))
			write(dir+"backend.tf", "terraform {\n  backend \"local\" {}\n}\n")
		}
		if i%10 >= 8 {
			write(dir+".terraform.lock.hcl", fmt.Sprintf("provider \"registry.terraform.io/acme/p%03d\" {\n  version = \"1.0.0\"\n}\n"+
				"provider \"registry.terraform.io/acme/p000\" {\n  version = \"1.1.0\"\n}\n", name))
		}
	}
	write(".gitignore", "/.cache\n") // this is also the home directory
	j.writeJSON(b, "request.json", map[string]any{
		"schema": 1, "tool": "terraform", "platforms": platforms, "mirror_json": "providers.json", "providers": []any{}, "has_facts": true,
	})
	write("MODULE.bazel.lock", "{\n  \"lockFileVersion\": 26,\n  \"moduleExtensions\": {},\n  \"facts\": {}\n}\n")
	j.run(b, j.command(b, "git", "init -q"))
	for _, step := range [][2]string{
		{"git", "add -A"}, {j.helper, lockPattern}, {"git", "add -A"}, {"git", "-c user.name=a -c user.email=a@example.com commit -qm a"},
	} {
		j.run(b, j.command(b, step[0], step[1]))
	}
	return j
}

const lockPattern = lock + " --gather providers.json --requirement ..."

// BenchmarkPattern measures the lock target with requirements = ["..."] in a repository that is up to date. The check of a pull request
// sends no request. Without --base, each locked version is verified again, however many directories use it.
//
//	go test -run '^$' -bench Pattern -benchtime 3x ./tests/bench
func BenchmarkPattern(b *testing.B) {
	for _, directories := range []int{100, 1000} {
		j := patternJob(b, directories)
		const versions = 1 + 2*(providers-1)
		for _, c := range []command{
			{"check_base", 0, lockPattern + " --check --base HEAD"},
			{"lock", versions * (len(platforms) + 2), lockPattern},
		} {
			b.Run(fmt.Sprint(c.name, "/", directories), func(b *testing.B) {
				var seconds float64
				for range b.N {
					cmd := j.command(b, j.helper, c.args)
					requests, _ := j.run(b, cmd)
					if requests > c.requests {
						b.Fatalf("%d requests, want at most %d", requests, c.requests)
					}
					seconds += (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
					b.ReportMetric(float64(requests), "requests/op")
					b.ReportMetric(float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)/1024, "peak-MB")
				}
				b.ReportMetric(seconds/float64(b.N), "cpu-s/op")
			})
		}
	}
}
