package gather

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
)

// write puts the files of a txtar archive into a new directory. A text without files is main.tf.
func write(t testing.TB, files string) string {
	t.Helper()
	dir := t.TempDir()
	archive := txtar.Parse([]byte(files))
	if len(archive.Comment) > 0 {
		archive.Files = append(archive.Files, txtar.File{Name: "main.tf", Data: archive.Comment})
	}
	for _, f := range archive.Files {
		path := filepath.Join(dir, filepath.FromSlash(f.Name))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, f.Data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// jobIn gathers root modules below dir into its providers.json.
func jobIn(dir string, roots ...string) Job {
	j := Job{Workspace: dir, Out: filepath.Join(dir, "providers.json"), Options: config.Options{Tool: provider.Terraform}}
	for _, root := range roots {
		j.Paths = append(j.Paths, filepath.Join(dir, root))
	}
	return j
}

// runOn runs a job on a file with a text, and also returns the text afterwards.
func runOn(t *testing.T, j Job, text string) (o *Outcome, after string, err error) {
	t.Helper()
	if err := os.WriteFile(j.Out, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	o, err = Run(t.Context(), j)
	written, _ := os.ReadFile(j.Out)
	return o, string(written), err
}

func equal(t *testing.T, got, want any) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
}

func requires(source, version string) string {
	return fmt.Sprintf("terraform {\n  required_providers {\n    p = { source = %q, version = %q }\n  }\n}\n",
		source, version)
}
