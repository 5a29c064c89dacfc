package workspace

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"

	"rules_tf_mirror/tests/harness/testtools"
)

// Installation is what the rc files of a Bazel installation say about the source of modules.
type Installation struct{ options string }

// IsOffline reports whether a test has to do without the Bazel Central Registry. Only ONLINE=1 allows it, never the network's state.
func (i Installation) IsOffline() bool { return i.hasRegistry() || os.Getenv("ONLINE") == "" }

// NeedsStandIns reports whether Bazel has no local source of its own modules, so that Connect serves stand-ins.
func (i Installation) NeedsStandIns() bool { return !i.hasRegistry() }

// hasRegistry reports whether modules come from a registry on disk, as in an air-gapped network.
func (i Installation) hasRegistry() bool { return strings.Contains(i.options, "--registry=file:") }

// Override returns the directory of the installation's own copy of a module, or "".
func (i Installation) Override(module string) string {
	for option := range strings.FieldsSeq(i.options) {
		if dir, ok := strings.CutPrefix(option, "--override_module="+module+"="); ok {
			return dir
		}
	}
	return ""
}

var installations sync.Map // of func() (Installation, error), by path

// Inspect queries a Bazel for its options, once per process.
func Inspect(bazel string) (Installation, error) {
	once, _ := installations.LoadOrStore(bazel, sync.OnceValues(func() (Installation, error) { return inspect(bazel) }))
	return once.(func() (Installation, error))()
}

func inspect(bazel string) (Installation, error) {
	dir, err := os.MkdirTemp("", "bazel-options-")
	if err != nil {
		return Installation{}, err
	}
	defer RemoveAll(dir)
	args := append(ShortLivedJVM(), "--batch", "--nohome_rc", "--output_base="+dir+"/output", "version", "--announce_rc")
	cmd := exec.Command(bazel, append(testtools.SharedInstallation(), args...)...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		return Installation{}, fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return Installation{string(out)}, nil
}
