package e2e

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
)

// tool runs terraform or tofu in a directory, with a configuration of its own and no network but that of `more`, such
// as the registry's environment. It returns the output.
func (p *project) tool(binary, dir string, more []string, args ...string) string {
	p.t.Helper()
	config := filepath.Join(p.scratch, "empty.tfrc")
	if err := os.WriteFile(config, nil, 0o644); err != nil {
		p.t.Fatal(err)
	}
	cmd := exec.CommandContext(p.t.Context(), binary, args...)
	cmd.Dir = dir
	cmd.Env = append(isolate.Environ(filepath.Join(p.scratch, "home"),
		"TF_CLI_CONFIG_FILE="+config,
		"CHECKPOINT_DISABLE=1", "TF_IN_AUTOMATION=1", "HTTPS_PROXY=http://127.0.0.1:1",
	), more...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		p.t.Fatalf("%s %v: %v\n%s", binary, args, err, out)
	}
	return string(out)
}

// terraformWithRegistry returns the real terraform for tests in which it asks the fixture registry itself.
func terraformWithRegistry(t *testing.T) string {
	t.Helper()
	if runtime.GOOS == "darwin" || runtime.GOOS == "windows" {
		t.Skip("terraform trusts only the system's certificate store here: SSL_CERT_FILE does not count on macOS and Windows")
	}
	terraform := testtools.Terraform(t)
	testtools.SkipBefore(t, terraform, "1.6", "the registry's Ed25519 key")
	return terraform
}

// requiring returns the text of a configuration that requires providers, given as pairs of source and constraint.
func requiring(providers ...[2]string) string {
	var b strings.Builder
	b.WriteString("terraform {\n  required_providers {\n")
	for i, p := range providers {
		fmt.Fprintf(&b, "    p%d = {\n      source  = %q\n      version = %q\n    }\n", i, p[0], p[1])
	}
	return b.String() + "  }\n}\n"
}

// pluginDirs returns the options with which the tools take providers from the target, one for each package.
func (p *project) pluginDirs(target string) []string {
	p.t.Helper()
	var options []string
	for _, file := range p.outputs(target) {
		if filepath.Base(file) == "mirror" {
			options = append(options, "-plugin-dir="+file)
		}
	}
	return options
}

// outputs returns the paths of a target's files.
func (p *project) outputs(target string) []string {
	p.t.Helper()
	var files []string
	for name := range strings.FieldsSeq(p.pass("cquery", "--output=files", target).Stdout) {
		path := filepath.Join(p.ws.Dir, "bazel-ws", name)
		if rest, ok := strings.CutPrefix(name, "external/"); ok {
			path = filepath.Join(p.ws.OutputBase, "external", rest)
		}
		files = append(files, path)
	}
	return files
}

// digests returns the SHA-256 of every file below root by its path. Symbolic links are followed.
func digests(t *testing.T, root string) map[string]string {
	t.Helper()
	sums := map[string]string{}
	var walk func(dir, name string)
	walk = func(dir, name string) {
		entries, err := os.ReadDir(dir)
		if err != nil {
			t.Fatal(err)
		}
		for _, entry := range entries {
			path := filepath.Join(dir, entry.Name())
			info, err := os.Stat(path)
			if err != nil {
				t.Fatal(err)
			}
			if info.IsDir() {
				walk(path, name+entry.Name()+"/")
				continue
			}
			data, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			sum := sha256.Sum256(data)
			sums[name+entry.Name()] = hex.EncodeToString(sum[:])
		}
	}
	walk(root, "")
	return sums
}
