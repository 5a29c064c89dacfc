package bazelregistry

import (
	"net/http"
	"sync"
	"time"
)

// StandInNotice tells the user that CanReachCentral is false, and what follows from it.
const StandInNotice = "bcr.bazel.build cannot be reached directly, so a local registry has stand-ins for Bazel's modules"

// CanReachCentral reports whether the Bazel Central Registry responds. It queries it once per process.
var CanReachCentral = sync.OnceValue(func() bool { return responds("https://bcr.bazel.build/bazel_registry.json") })

func responds(url string) bool {
	request, err := http.NewRequest(http.MethodGet, url, nil)
	if err != nil {
		return false
	}
	// In a test, Bazel's proxy is the fixture registry. So it cannot reach a host that needs the user's proxy.
	if proxy, err := http.ProxyFromEnvironment(request); proxy != nil || err != nil {
		return false
	}
	response, err := (&http.Client{Timeout: 10 * time.Second}).Do(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}
