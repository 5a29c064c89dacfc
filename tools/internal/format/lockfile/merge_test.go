package lockfile

import (
	"fmt"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

// lockWith takes entries such as "a:1.0.0:12", in which each digit stands for a checksum.
func lockWith(t *testing.T, entries string) *DependencyLock {
	var text strings.Builder
	for entry := range strings.FieldsSeq(entries) {
		parts := strings.Split(entry, ":")
		fmt.Fprintf(&text, "provider \"registry.terraform.io/acme/%s\" {\nversion = %q\nhashes = [\n", parts[0], parts[1])
		for _, digit := range parts[2] {
			fmt.Fprintf(&text, "\"zh:%s\",\n", strings.Repeat(string(digit), 64))
		}
		text.WriteString("]\n}\n")
	}
	lock, err := ParseDependencyLock("lock", []byte(text.String()), provider.Terraform)
	if err != nil {
		t.Fatal(err)
	}
	return lock
}

func TestMergeDependencyLocks(t *testing.T) {
	for name, c := range map[string]struct{ base, first, second, want string }{
		"two providers":        {"a:1.0.0:1 b:1.0.0:2", "a:1.1.0:3 b:1.0.0:2", "a:1.0.0:1 b:1.1.0:4", "a:1.1.0:3 b:1.1.0:4"},
		"one provider":         {"a:1.0.0:1", "a:1.9.0:2", "a:1.10.0:3", "a:1.10.0:3"},
		"downgrade":            {"a:1.1.0:1", "a:1.0.0:2", "a:1.1.0:13", "a:1.0.0:2"},
		"added checksums":      {"a:1.0.0:1", "a:1.0.0:12", "a:1.0.0:13", "a:1.0.0:123"},
		"replaced checksum":    {"a:1.0.0:1", "a:1.0.0:2", "a:1.0.0:13", "a:1.0.0:23"},
		"no checksum left":     {"a:1.0.0:12", "a:1.0.0:1", "a:1.0.0:2", "a:1.0.0:12"},
		"same upgrade":         {"a:1.0.0:19", "a:1.1.0:29", "a:1.1.0:3", "a:1.1.0:239"},
		"added providers":      {"", "a:1.0.0:1 b:1.0.0:2", "b:1.1.0:3 c:1.0.0:4", "a:1.0.0:1 b:1.1.0:3 c:1.0.0:4"},
		"removed":              {"a:1.0.0:1 b:1.0.0:2", "b:1.0.0:2", "a:1.0.0:13 b:1.1.0:4", "b:1.1.0:4"},
		"removed and upgraded": {"a:1.0.0:1", "", "a:1.1.0:2", "a:1.1.0:2"},
	} {
		for _, sides := range [][2]string{{c.first, c.second}, {c.second, c.first}} {
			text := MergeDependencyLocks(lockWith(t, c.base), lockWith(t, sides[0]), lockWith(t, sides[1]), provider.Terraform)
			merged, err := ParseDependencyLock("merged", text, provider.Terraform)
			if err != nil || merged.Differs(lockWith(t, c.want).Entries, provider.Terraform) {
				t.Errorf("%s: want %s, got %v:\n%s", name, c.want, err, text)
			}
		}
	}
}
