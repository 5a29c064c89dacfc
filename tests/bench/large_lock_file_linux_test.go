package bench

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// otherExtension returns a result of about some megabytes, like that of rules_rust or rules_python.
func otherExtension(megabytes int) string {
	const repository = `
          "crate%[1]d": {
            "repoRuleId": "@@bazel_tools//tools/build_defs/repo:http.bzl%%http_archive",
            "attributes": {
              "sha256": "%064[1]d",
              "urls": [
                "https://files.example.com/crate%[1]d/1.0.0/download"
              ]
            }
          }`
	var repositories []string
	for i := range megabytes * 1e6 / len(fmt.Sprintf(repository, 1000)) {
		repositories = append(repositories, fmt.Sprintf(repository, i))
	}
	return "\n    \"//:other.bzl%other\": {\n      \"general\": {\n        \"generatedRepoSpecs\": {" +
		strings.Join(repositories, ",") + "\n        }\n      }\n    }\n  "
}

// BenchmarkLargeLockFile upgrades a provider beside the entries of another extension. The difference between the sizes is their cost.
//
//	go test -run '^$' -bench LargeLockFile -benchtime 5x ./tests/bench
func BenchmarkLargeLockFile(b *testing.B) {
	for _, megabytes := range sizes(0, 5) {
		b.Run(fmt.Sprint(megabytes, "MB"), func(b *testing.B) {
			j := upgradeJob(b, 50, lockPattern, "d%d")
			text, err := os.ReadFile(filepath.Join(j.dir, "MODULE.bazel.lock"))
			if err != nil {
				b.Fatal(err)
			}
			const section = `"moduleExtensions": {`
			j.write(b, "MODULE.bazel.lock", strings.Replace(string(text), section, section+otherExtension(megabytes), 1))
			j.run(b, j.command(b, "git", "commit -qam other"))
			j.measureUpgrade(b, func() []*exec.Cmd { return []*exec.Cmd{j.command(b, j.helper, lockPattern+" --upgrade=acme/p000")} })
		})
	}
}
