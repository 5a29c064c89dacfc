package testtools

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// The bucket and the made-up credentials of an S3 server.
const (
	S3Bucket = "state"
	S3Key    = "made-up"
	S3Secret = "made-up-s3-secret"
)

// S3 is SeaweedFS on loopback.
type S3 struct{ URL string }

// StartS3 starts $WEED for the duration of a test. It skips the test if that is unset.
func StartS3(t testing.TB) *S3 {
	t.Helper()
	Long(t)
	weed := os.Getenv("WEED")
	if weed == "" {
		t.Skip("WEED is not set")
	}
	dir := t.TempDir()
	users := fmt.Sprintf(`{"identities": [{"name": "anonymous", "actions": ["Admin"]},
		{"name": "tf", "actions": ["Admin"], "credentials": [{"accessKey": %q, "secretKey": %q}]}]}`, S3Key, S3Secret)
	if err := os.WriteFile(filepath.Join(dir, "users.json"), []byte(users), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), weed, "-logdir="+dir, "server", "-dir=.", "-ip=127.0.0.1", "-master.telemetry=false",
		"-master.peers=none", "-master.volumeSizeLimitMB=16", "-volume.max=30", "-s3", "-s3.config=users.json", "-s3.port.iceberg=0",
		"-s3.localSocket=s3.sock", "-filer.localSocket=filer.sock")
	ports := freePorts(t, 8)
	for i, service := range []string{"s3", "master", "volume", "filer"} {
		cmd.Args = append(cmd.Args, fmt.Sprintf("-%s.port=%d", service, ports[2*i]), fmt.Sprintf("-%s.port.grpc=%d", service, ports[2*i+1]))
	}
	cmd.Dir = dir
	cmd.Env = []string{}
	startServer(t, "the S3 server", cmd)
	s := &S3{URL: fmt.Sprintf("http://127.0.0.1:%d", ports[0])}
	s.awaitPut(t, "")      // the bucket
	s.awaitPut(t, "ready") // a volume
	return s
}

func (s *S3) awaitPut(t testing.TB, key string) {
	var err error
	for range 1000 {
		if _, err = s.request(http.MethodPut, key, key); err == nil {
			return
		}
		time.Sleep(200 * time.Millisecond)
	}
	t.Fatalf("the S3 server does not start: %v", err)
}

// Environ returns the credentials, and keeps every AWS client on loopback and away from the user's files.
func (s *S3) Environ() []string {
	return []string{
		"AWS_ACCESS_KEY_ID=" + S3Key, "AWS_SECRET_ACCESS_KEY=" + S3Secret, "AWS_EC2_METADATA_DISABLED=true", "AWS_ENDPOINT_URL=" + s.URL,
		"AWS_CONFIG_FILE=" + os.DevNull, "AWS_SHARED_CREDENTIALS_FILE=" + os.DevNull,
	}
}

// Settings returns the arguments of an s3 backend, except its key.
func (s *S3) Settings() string {
	return fmt.Sprintf(`    bucket                      = %q
    region                      = "us-east-1"
    endpoints                   = { s3 = %q }
    use_path_style              = true
    skip_credentials_validation = true
    skip_metadata_api_check     = true
    skip_region_validation      = true
    skip_requesting_account_id  = true
    skip_s3_checksum            = true
`, S3Bucket, s.URL)
}

// Backend returns a terraform block that keeps the state under a key.
func (s *S3) Backend(key string) string {
	return fmt.Sprintf("terraform {\n  backend \"s3\" {\n    key = %q\n%s  }\n}\n", key, s.Settings())
}

// request returns an empty body for a missing object.
func (s *S3) request(method, key, body string) (string, error) {
	request, err := http.NewRequest(method, strings.TrimSuffix(s.URL+"/"+S3Bucket+"/"+key, "/"), strings.NewReader(body))
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	switch {
	case response.StatusCode == http.StatusNotFound && method == http.MethodGet:
		return "", nil
	case response.StatusCode >= http.StatusMultipleChoices:
		return "", fmt.Errorf("%s %s: %s", method, key, response.Status)
	}
	return string(text), err
}

func (s *S3) must(t testing.TB, method, key, body string) string {
	t.Helper()
	text, err := s.request(method, key, body)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// Get returns an object, which is empty if it does not exist.
func (s *S3) Get(t testing.TB, key string) string { return s.must(t, http.MethodGet, key, "") }

// Put writes an object.
func (s *S3) Put(t testing.TB, key, text string) { s.must(t, http.MethodPut, key, text) }

// Delete removes an object.
func (s *S3) Delete(t testing.TB, key string) { s.must(t, http.MethodDelete, key, "") }
