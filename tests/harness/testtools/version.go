package testtools

import (
	"encoding/json"
	"os"
	"os/exec"
	"testing"

	"github.com/hashicorp/go-version"
)

// AtLeast reports whether a terraform or tofu binary has at least the given version, such as "1.6".
func AtLeast(t testing.TB, binary, minimum string) bool {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), binary, "version", "-json")
	cmd.Env = append(os.Environ(), "CHECKPOINT_DISABLE=1", "TF_CLI_CONFIG_FILE="+os.DevNull)
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v", cmd, err)
	}
	var report struct {
		Version *version.Version `json:"terraform_version"`
	}
	if err := json.Unmarshal(out, &report); err != nil || report.Version == nil {
		t.Fatalf("%s printed no version (%v): %s", cmd, err, out)
	}
	return report.Version.Core().GreaterThanOrEqual(version.Must(version.NewVersion(minimum)))
}

// SkipBefore skips the test if a terraform or tofu binary is older than the version that introduced a feature.
func SkipBefore(t testing.TB, binary, minimum, feature string) {
	t.Helper()
	if !AtLeast(t, binary, minimum) {
		t.Skipf("version %s or later is required for %s", minimum, feature)
	}
}
