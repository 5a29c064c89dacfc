//go:build unix

package wrapper_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/checkout/records/recordstest"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// BenchmarkNothingDiffers measures what the wrapper adds to a command in a current directory, with a tool that does nothing. Each of 1,000
// directories has its own versions, and calls the module in VPC_MODULE, a checkout of terraform-aws-modules/terraform-aws-vpc.
// With strace, it also counts system calls. BASELINE_HELPER adds the tfmirror of another commit.
func BenchmarkNothingDiffers(b *testing.B) {
	const aws, vpc, version = "registry.terraform.io/hashicorp/aws", "registry.terraform.io/terraform-aws-modules/vpc/aws", "6.99.0"
	public, top := testtools.Optional(b, "VPC_MODULE"), fsutil.RealPath(b.TempDir())
	write := func(name, text string) string {
		if err := fsutil.Write(filepath.Join(top, name), []byte(text), 0o755); err != nil {
			b.Fatal(err)
		}
		return filepath.Join(top, name)
	}
	files := registry.Files{}
	for _, name := range fsutil.ListFiles(public) {
		files[name] = fsutil.Load(filepath.Join(public, name))
	}
	archive := filepath.Join(top, "vpc.zip")
	index := stage.Mirror{
		MirrorJSON: "providers.json",
		Modules:    []stage.RemoteModule{{Source: vpc, Version: version, Package: pack(b, archive, files)}},
		Selected:   []stage.Selection{{Source: aws, Version: version}},
	}
	for i := range 1000 {
		dir := fmt.Sprint("live/", i)
		write("repo/"+dir+"/main.tf", moduletest.Call("vpc", vpc, "~> 6.0"))
		write("repo/"+dir+"/terragrunt.hcl", "")
		recordstest.Write(b, filepath.Join(top, "repo", dir), recordstest.Provider(aws, version), recordstest.Module(vpc, version))
	}
	text, _ := json.Marshal(index)
	write("repo/providers.json", string(text))
	write(path.Join("aws/mirror", aws, version, platform, "terraform-provider-aws"), "")
	run := func(b *testing.B, dir, program string, args ...string) (string, time.Duration) {
		cmd := exec.CommandContext(b.Context(), program, args...)
		cmd.Dir = filepath.Join(top, dir)
		cmd.Env = []string{"HOME=" + top, "PATH=" + os.Getenv("PATH"), "BUILD_WORKSPACE_DIRECTORY=" + filepath.Join(top, "repo")}
		out, err := cmd.CombinedOutput()
		if err != nil {
			b.Fatalf("%q: %v\n%s", args, err, out)
		}
		return strings.TrimSpace(string(out)), cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	wrapperOf := func(helper string, flags ...string) string {
		wrapper, _ := run(b, "repo", helper, slices.Concat([]string{
			"with-mirror", "--tool=terraform", "--program", write("bin/terraform", "#!/bin/sh\n"),
			"--index", write("index.json", string(text)), "--archive", archive, "--package", write("aws/package.json", "{}"),
		}, flags, []string{"sh", "-c", "command -v terraform"})...)
		return wrapper
	}

	downloaded := path.Join("downloads", locate.Hash(filepath.Join(top, "repo/live/999")), locate.Hash("source"))
	write(downloaded+"/main.tf", moduletest.Call("vpc", vpc, "~> 6.0"))
	const own = "repo/live/999"
	helper := testtools.Helper(b)
	other := []string{"--program-version=1.15.5", `--further-program={"name": "terraform", "version": "1.5.7", "missing": "unused"}`}
	cases := [][3]string{
		{"directory", own, wrapperOf(helper)}, {"TG_DOWNLOAD_DIR", downloaded, wrapperOf(helper)},
		{"other_versions", own, wrapperOf(helper, other...)},
	}
	if baseline := os.Getenv("BASELINE_HELPER"); baseline != "" {
		cases = append(cases, [3]string{"baseline", own, wrapperOf(baseline)})
	}
	for _, c := range cases {
		name, dir, wrapper := c[0], c[1], c[2]
		b.Run(name, func(b *testing.B) {
			if run(b, dir, wrapper, "init"); !fsutil.Exists(filepath.Join(top, dir, ".terraform/providers", aws, version)) {
				b.Fatal("init has not linked the module's provider")
			}
			var cpu time.Duration
			for b.Loop() {
				_, used := run(b, dir, wrapper, "apply")
				cpu += used
			}
			b.ReportMetric(cpu.Seconds()/float64(b.N), "CPU-s/op")
			if strace, err := exec.LookPath("strace"); err == nil {
				trace, _ := run(b, dir, strace, "--follow-forks", "--trace=%file,connect", wrapper, "apply")
				calls := map[string]string{"opens": "openat(", "stats": "fstatat(", "programs": "execve(", "connections": "connect("}
				for unit, call := range calls {
					b.ReportMetric(float64(strings.Count(trace, call)), unit+"/op")
				}
			}
		})
	}
}
