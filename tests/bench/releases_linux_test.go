package bench

import (
	"encoding/json"
	"fmt"
	"testing"
)

// BenchmarkReleases measures the check of 1,000 directories after an edit of a *.tf file that leaves the lock unchanged. With several
// releases of Terraform, the check also reads the base. For BASELINE_HELPER, see BenchmarkSharedSources.
//
//	go test -run '^$' -bench Releases -benchtime 10x ./tests/bench
func BenchmarkReleases(b *testing.B) {
	j := patternJob(b, 1000)
	require := func(constraint string, wantedChanges int) {
		j.write(b, "team0/d6/versions.tf", fmt.Sprintf("terraform { required_version = %q }\n", constraint))
		j.run(b, j.command(b, "git", "add --all"))
		out, err := j.command(b, j.helper, lockPattern+" --check --base HEAD --json").Output()
		var report struct{ Diff, Notes []any }
		if err != nil || json.Unmarshal(out, &report) != nil {
			b.Fatalf("%v\n%s", err, out)
		}
		if len(report.Diff) != wantedChanges || len(report.Notes) > 0 {
			b.Fatalf("want %d changes and no note, got %v and %v", wantedChanges, report.Diff, report.Notes)
		}
	}
	j.lockReleases(b, "1.15.9")
	require("~> 1.15.0", 0)
	b.Run("one", j.measureCheck)

	j.lockReleases(b, "1.15.9", "1.16.0", "1.5.7")
	require("~> 1.16.0", 1)
	b.Run("several", j.measureCheck)
}

// lockReleases commits a lock with some releases of Terraform, of which the first is the default.
func (j *job) lockReleases(b *testing.B, versions ...string) {
	var tools []map[string]string
	for _, version := range versions {
		j.reg.Tool("terraform").Version(version, platforms)
		tools = append(tools, map[string]string{"name": "terraform", "version": version})
	}
	others, _ := json.Marshal(versions[1:]) // strings cannot fail
	j.write(b, "MODULE.bazel", fmt.Sprintf(`tf = use_extension("@rules_tf_mirror//tf:extensions.bzl", "tf_repositories")
tf.download(mirror_json = "//:providers.json", version = %q, other_versions = %s)`, versions[0], others))
	j.write(b, "key.asc", j.reg.DefaultKey().Armored())
	j.writeJSON(b, "request.json", map[string]any{
		"schema": 1, "tool": "terraform", "platforms": platforms, "mirror_json": "providers.json", "providers": []any{}, "has_facts": true,
		"tool_version": versions[0], "tools": tools, "tool_key": "key.asc",
	})
	j.run(b, j.command(b, j.helper, lockPattern))
	j.run(b, j.command(b, "git", "add --all"))
	j.run(b, j.command(b, "git", "commit --quiet --message=releases"))
}
