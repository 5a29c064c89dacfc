package fetch

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"rules_tf_mirror/tests/harness/testtools"
)

var errVerification = errors.New("verification failed")

// newClient returns a client that gives up quickly without a network.
func newClient() *http.Client {
	return &http.Client{Timeout: 10 * time.Minute, Transport: &http.Transport{
		Proxy:                 http.ProxyFromEnvironment,
		DialContext:           (&net.Dialer{Timeout: 5 * time.Second}).DialContext,
		TLSHandshakeTimeout:   5 * time.Second,
		ResponseHeaderTimeout: 20 * time.Second,
	}}
}

func (f fetcher) get(ctx context.Context, url string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	response, err := f.client.Do(request)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%w: %s returned %s", ErrUnavailable, url, response.Status)
	}
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrUnavailable, url, err)
	}
	return body, nil
}

// tfmirror runs a command of the helper with a request for this platform, and returns its standard output.
func (f fetcher) tfmirror(ctx context.Context, request map[string]any, args ...string) ([]byte, error) {
	helper, err := testtools.BuiltHelper() // `go run` would hide the exit code
	if err != nil {
		return nil, err
	}
	request["schema"] = 1
	request["tool"] = "terraform"
	request["platforms"] = []string{platform}
	input, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, helper, append(args, "--request=-")...)
	cmd.Env = append(os.Environ(), f.env...)
	cmd.Stdin = bytes.NewReader(input)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	const networkFailed, verificationFailed = 3, 4
	switch cmd.ProcessState.ExitCode() {
	case networkFailed:
		return nil, ErrUnavailable
	case verificationFailed:
		return nil, errVerification
	}
	return out, err
}

// downloadProviders returns an unpacked mirror in work.
func (f fetcher) downloadProviders(ctx context.Context, p pin, work string) (string, error) {
	// Without a network, the helper would retry for a while.
	if _, err := f.get(ctx, "https://registry.terraform.io/.well-known/terraform.json"); err != nil {
		return "", err
	}
	mirror := filepath.Join(work, "mirror")
	_, err := f.tfmirror(ctx, map[string]any{"providers": p.providers}, "fetch", "--mirror="+mirror)
	return mirror, err
}

// downloadTool returns the tool's binary in work.
func (f fetcher) downloadTool(ctx context.Context, p pin, work string) (string, error) {
	release, err := f.verifyRelease(ctx, p, work)
	if err != nil {
		return "", err
	}
	if release.Unavailable {
		return "", fmt.Errorf("%w: %s %s has no package for %s", ErrUnavailable, p.tool, p.version, platform)
	}
	data, err := f.get(ctx, release.URL)
	if err != nil {
		return "", err
	}
	if found := fmt.Sprintf("%x", sha256.Sum256(data)); found != release.SHA256 {
		return "", fmt.Errorf("%w: %s has SHA-256 %s, expected %s", errVerification, release.URL, found, release.SHA256)
	}
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return "", err
	}
	name := p.tool
	if name == "terragrunt" {
		name += "_" + platform
	}
	binary, err := fs.ReadFile(archive, executableName(name))
	if err != nil {
		return "", err
	}
	path := filepath.Join(work, p.tool)
	return path, os.WriteFile(path, binary, 0o755)
}

// toolFact is what tfmirror has verified about the archive of a tool.
type toolFact struct {
	URL         string `json:"download_url"`
	SHA256      string
	Unavailable bool
}

// verifyRelease gives `tfmirror tool` the documents that it needs, as the module extension does.
func (f fetcher) verifyRelease(ctx context.Context, p pin, work string) (toolFact, error) {
	request := map[string]any{
		"providers": []entry{}, "tools": []map[string]string{{"name": p.tool, "version": p.version}}, "tool_key": f.toolKey,
	}
	for {
		out, err := f.tfmirror(ctx, request, "tool", "--files="+work, "--response=-")
		if err != nil {
			return toolFact{}, err
		}
		var response struct {
			Needed []struct{ URL, File string }
			Facts  map[string]toolFact
			Tools  [1]struct{ Error *struct{ Message string } }
		}
		if err := json.Unmarshal(out, &response); err != nil {
			return toolFact{}, err
		}
		if len(response.Needed) == 0 {
			if failure := response.Tools[0].Error; failure != nil {
				return toolFact{}, fmt.Errorf("%w: %s", errVerification, failure.Message)
			}
			return response.Facts["tool/"+p.tool+"/"+p.version+"/"+platform], nil
		}
		for _, document := range response.Needed {
			data, err := f.get(ctx, document.URL)
			if err != nil {
				return toolFact{}, err
			}
			if err := os.WriteFile(filepath.Join(work, document.File), data, 0o644); err != nil {
				return toolFact{}, err
			}
		}
	}
}
