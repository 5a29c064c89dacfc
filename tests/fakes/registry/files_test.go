package registry_test

import (
	"archive/zip"
	"bytes"
	"net/http"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
)

func TestFiles(t *testing.T) {
	t.Parallel()
	files := registry.Files{"net/main.tf": "x", "net/run.sh*": "", "net/latest@": "main.tf"}
	reg := registry.Start(t)
	url := reg.Host("files.acme.dev").File("/net.tar.gz", files.TarGz())
	want := map[string]string{"net/main.tf": "x", "net/run.sh": "*", "net/latest": "@main.tf"}
	if diff := cmp.Diff(want, untar(t, wantStatus(t, reg.HTTPClient(), url, http.StatusOK))); diff != "" {
		t.Errorf("%s: (-want +got)\n%s", url, diff)
	}
	archive, err := zip.NewReader(bytes.NewReader(files.Zip()), int64(len(files.Zip())))
	if err != nil {
		t.Fatal(err)
	}
	modes := map[string]string{}
	for _, f := range archive.File {
		modes[f.Name] = f.Mode().String()
	}
	want = map[string]string{"net/main.tf": "-rw-r--r--", "net/run.sh": "-rwxr-xr-x", "net/latest": "Lrwxrwxrwx"}
	if diff := cmp.Diff(want, modes); diff != "" {
		t.Errorf("zip: (-want +got)\n%s", diff)
	}
}
