package bazelregistry

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"testing"
)

func get(t *testing.T, url string) (status int, body []byte) {
	t.Helper()
	response, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err = io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, body
}

func TestArchivesHaveTheirIntegrity(t *testing.T) {
	r := Start(t)
	for _, module := range []string{"platforms/1.0.0", "zlib/1.3.1.bcr.5"} {
		_, text := get(t, r.URL()+"/modules/"+module+"/source.json")
		var source struct{ URL, Integrity string }
		if err := json.Unmarshal(text, &source); err != nil {
			t.Fatal(err)
		}
		_, archive := get(t, source.URL)
		sum := sha256.Sum256(archive)
		if got := "sha256-" + base64.StdEncoding.EncodeToString(sum[:]); got != source.Integrity {
			t.Errorf("the archive of %s has %s, want %s", module, got, source.Integrity)
		}
	}
	if status, _ := get(t, r.URL()+"/modules/rules_tf_mirror/0.2.0/MODULE.bazel"); status != http.StatusNotFound {
		t.Errorf("rules_tf_mirror has the status %d, want 404", status)
	}
}

func TestRequestsAreRecordedWhileDown(t *testing.T) {
	const path = "/bazel_registry.json"
	r := Start(t)
	for _, down := range []bool{true, false} {
		r.Reset()
		r.SetDown(down)
		status, _ := get(t, r.URL()+path)
		if failed := status != http.StatusOK; failed != down || !slices.Equal(r.Requests(), []string{path}) {
			t.Errorf("down = %v: status %d, requests %q", down, status, r.Requests())
		}
	}
}
