package module

import (
	"net/url"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/printable"
)

// plainRepository matches a host and a path in which no character means anything in a URL or in Markdown's code.
var plainRepository = lazyregexp.New(`^[a-z0-9.-]+(:\d+)?(/\.?[\w-][\w.-]*){2,}$`)

// webHosts has the web servers of the hosts that serve SSH on port 443.
var webHosts = map[string]string{"ssh.github.com": "github.com", "altssh.gitlab.com": "gitlab.com"}

// ComparisonURL returns the page that compares two commits of a Git source, or "" if its host is not named after GitHub or GitLab. It takes
// only the host and the path from the source, so it has no login and no argument.
func (s Source) ComparisonURL(old, now string) string {
	if !s.IsGit() || !commitPattern.MatchString(old) || !commitPattern.MatchString(now) || old == now {
		return ""
	}
	u, err := url.Parse(s.git.url)
	if err != nil {
		return ""
	}
	host := strings.ToLower(u.Host)
	if u.Scheme != "https" { // the port is that of another protocol
		host = strings.ToLower(u.Hostname())
	}
	if web, isKnown := webHosts[host]; isKnown {
		host = web
	}
	repository := host + strings.TrimSuffix(strings.TrimSuffix(u.Path, "/"), ".git")
	if _, isCapability := printable.URL(&url.URL{Host: host, Path: u.Path}); isCapability || !plainRepository.MatchString(repository) {
		return ""
	}
	switch {
	case strings.HasPrefix(host, "github."), strings.HasSuffix(host, ".ghe.com"):
		return "https://" + repository + "/compare/" + old + "..." + now
	case strings.HasPrefix(host, "gitlab."):
		return "https://" + repository + "/-/compare/" + old + "..." + now
	}
	return ""
}
