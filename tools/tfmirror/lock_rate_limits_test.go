package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/verifier"
)

const (
	companyProviders    = 60
	companyModules      = 200
	requestsPerProvider = 6 // its versions, and five platforms
	requestsPerModule   = 3 // its versions, its location and its archive
	discoveries         = 2
	companyRequests     = companyProviders*requestsPerProvider + companyModules*requestsPerModule + discoveries
)

// newCompany has committed a directory for each of its providers and modules, and has never locked.
func newCompany(t *testing.T) *team {
	testtools.Long(t)
	w := newPatternTeam(t)
	w.morePlatforms = []string{"linux_arm64", "darwin_amd64", "darwin_arm64", "windows_amd64"}
	for i := range companyProviders {
		name := fmt.Sprintf("p%03d", i)
		w.reg.Host(host).Provider("acme/"+name).Version("1.0.0", append([]string{platforms[0]}, w.morePlatforms...)).Key(teamKey())
		w.root(name, name, "~> 1.0")
	}
	for i := range companyModules {
		name := fmt.Sprintf("m%03dnet", i)
		w.publish(name, "1.0.0")
		w.root(name, name, "~> 1.0")
	}
	w.commit()
	return w
}

var companySource = regexp.MustCompile(`\b(p\d{3}|m\d{3}net)\b`)

// inVirtualTime runs the last steps of a test, whose waits then cost nothing.
func (w *team) inVirtualTime(steps func()) {
	now := time.Now()
	synctest.Test(w.T, func(t *testing.T) {
		time.Sleep(time.Until(now)) // from the year 2000, when the signing key did not exist
		w.T = t
		steps()
	})
}

// registryTraffic counts the requests to the registry.
type registryTraffic struct {
	mu       sync.Mutex
	total    int
	bySource map[string]int // by short name
}

// limitRate has the registry take 0.3 seconds for each request, and return 429 for some of them. Requests are numbered from 1.
func (w *team) limitRate(refuses func(number int) bool) *registryTraffic {
	traffic := &registryTraffic{bySource: map[string]int{}}
	w.refusal = http.StatusTooManyRequests
	w.forbids = func(url string) bool {
		if !strings.HasPrefix(url, host) {
			return false
		}
		time.Sleep(300 * time.Millisecond)
		traffic.mu.Lock()
		defer traffic.mu.Unlock()
		traffic.total++
		traffic.bySource[companySource.FindString(url)]++
		return refuses(traffic.total)
	}
	return traffic
}

// lockedSources returns the short names of a company's sources that the lockfile has verified.
func (w *team) lockedSources() map[string]bool {
	names := map[string]bool{}
	for key := range w.facts() {
		if strings.HasPrefix(key, "verified/") || strings.HasPrefix(key, fact.ModulePackageKey("")) {
			names[companySource.FindString(key)] = true
		}
	}
	return names
}

func TestLargeFirstLockSurvivesOne429(t *testing.T) {
	w := newCompany(t)
	w.inVirtualTime(func() {
		traffic := w.limitRate(func(number int) bool { return number == 10 })
		out := w.lock(0)
		w.expectSame("requests", companyRequests+1, traffic.total)
		w.expectSame("locked sources", companyProviders+companyModules, len(w.lockedSources()))
		if !regexp.MustCompile(`tfmirror: .*` + host + `[^/]`).MatchString(out) {
			w.Errorf("no line of progress names the host:\n%s", out)
		}
	})
}

func TestLargeFirstLockResumesAfterBlock(t *testing.T) {
	for name, quota := range map[string]int{"amid modules": companyRequests / 2, "amid providers": companyRequests - 50} {
		t.Run(name, func(t *testing.T) {
			w := newCompany(t)
			w.inVirtualTime(func() {
				w.limitRate(func(number int) bool { return number > quota })
				var report struct{ Providers []verifier.Row }
				w.must(json.Unmarshal([]byte(w.lock(codeNetwork, "--json")), &report))
				failed := 0
				for _, row := range report.Providers {
					if row.Error == nil {
						continue
					}
					failed++
					if row.Error.Kind != fact.Unreachable || !strings.Contains(row.Error.Error(), "429") {
						w.Errorf("%s failed with %v, want the rate limit", row.Source, row.Error)
					}
				}
				kept := w.lockedSources()
				if len(kept) == 0 || len(kept)+failed != companyProviders+companyModules {
					w.Errorf("%d sources are locked and %d have failed, want some locked and all accounted for", len(kept), failed)
				}

				w.commit() // only what Git's HEAD has is trusted
				traffic := w.limitRate(func(int) bool { return false })
				w.lock(0)
				for name := range w.lockedSources() {
					want := requestsPerProvider
					if kept[name] {
						want = 0
					} else if isModuleName(name) {
						want = requestsPerModule
					}
					w.expectSame("requests for "+name, want, traffic.bySource[name])
				}
				w.expectSame("locked sources", companyProviders+companyModules, len(w.lockedSources()))
			})
		})
	}
}

func TestFirstLockThatIsCutShortAsksForACommit(t *testing.T) {
	t.Parallel()
	for status, want := range map[int]int{http.StatusTooManyRequests: 1, http.StatusNotFound: 0} {
		t.Run(http.StatusText(status), func(t *testing.T) {
			w := newPatternTeam(t)
			w.publish("gadget", "1.0.0")
			w.root("dev", "gadget", "1.0.0")
			w.root("prod", "widget", "1.0.0")
			w.withdraw("gadget", "1.0.0")
			w.refusal = status
			w.inVirtualTime(func() { w.expectMentions(w.lock(codeNetwork), map[string]int{"before you retry": want}) })
		})
	}
}

func TestTemporaryFailureAdvisesARetryAndNoExclusion(t *testing.T) {
	t.Parallel()
	for status, retries := range map[int]int{429: 1, 500: 1, 501: 0, 502: 1, 503: 1, 504: 1} {
		for _, name := range []string{"widget", "net"} {
			for _, constraint := range []string{"1.0.0", "~> 1.0"} {
				t.Run(http.StatusText(status)+" "+name+" "+constraint, func(t *testing.T) {
					w := newPatternTeam(t)
					w.publish(name, "1.0.0")
					w.root("dev", name, constraint)
					w.forbids = func(string) bool { return true }
					w.refusal = status
					w.inVirtualTime(func() {
						w.expectMentions(w.lock(codeNetwork), map[string]int{retryAdvice: retries, "# tf:exclude": 1 - retries})
						w.expectMentions(w.sync(codeNetwork), map[string]int{retryAdvice: retries})
					})
				})
			}
		}
	}
}
