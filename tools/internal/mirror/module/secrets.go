package module

import (
	"net/url"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/printable"
)

// Shown returns a source as messages may have it: without a login, and of its arguments only those that select a revision.
func Shown(source string) string {
	address, query, _ := strings.Cut(source, "?")
	if scheme, rest, ok := strings.Cut(address, "://"); ok {
		authority, _, _ := strings.Cut(rest, "/")
		address = scheme + "://" + rest[strings.LastIndex(authority, "@")+1:]
	}
	arguments, version, _ := strings.Cut(query, " ")
	values, _ := url.ParseQuery(arguments)
	separator := "?"
	for _, name := range []string{"ref", "rev", "tag", "digest", "version"} {
		if value := values.Get(name); value != "" {
			address += separator + name + "=" + value
			separator = "&"
		}
	}
	return printable.Short(strings.TrimSpace(address+" "+version), 300)
}

// secretArgument matches names of arguments that may be a login.
var secretArgument = lazyregexp.New(`(?i)auth|credential|jwt|key|pass|pwd|secret|signature|token|^(code|sig)$`)

// holdsSecret reports whether a URL has a login. With ssh the user alone is none.
func holdsSecret(u *url.URL) bool {
	_, found := u.User.Password()
	found = found || u.User != nil && u.Scheme != "ssh"
	for name := range u.Query() {
		found = found || secretArgument.MatchString(name)
	}
	return found
}

// minTokenLength is the length of the shortest access tokens of publicHosts.
const minTokenLength = 20

var publicHosts = []string{"bitbucket.org", "dev.azure.com", "github.com", "gitlab.com"}

// hasAccountName reports whether the user of a Git URL is only an account name, as in the clone URLs of Azure DevOps and
// Bitbucket. Hosts also accept a token there, so the name must be too short for one, or appear elsewhere in the URL.
func hasAccountName(u *url.URL) bool {
	_, hasPassword := u.User.Password()
	name := strings.ToLower(u.User.Username())
	isShort := len(name) < minTokenLength && slices.Contains(publicHosts, u.Host)
	isRepeated := strings.HasPrefix(strings.ToLower(u.Path), "/"+name+"/") || strings.HasPrefix(u.Host, name+".")
	return !hasPassword && (isShort || isRepeated || name == "git")
}

// isProfileName reports whether the user of a remote helper's URL selects local credentials, as in codecommit://profile@repo.
func isProfileName(u *url.URL) bool {
	_, hasPassword := u.User.Password()
	return !hasPassword && !strings.Contains(u.Scheme, "http")
}

// withoutLogin returns the address of a repository as it may be recorded.
func withoutLogin(address string) string {
	helper, rest := cutGetter(address)
	u, err := url.Parse(rest)
	if err != nil {
		return ""
	}
	shown, isCapability := printable.URL(u)
	if !isCapability && !holdsSecret(u) {
		return address
	}
	return joinGetter(helper, shown)
}

var (
	urls    = lazyregexp.New(`[A-Za-z][A-Za-z0-9+.-]*://[^\s'"]+`)
	queries = lazyregexp.New(`\?[^\s'"]*`)
)

// hideSecrets removes logins and arguments from the URLs in the output of another program.
func hideSecrets(text string) string {
	text = urls.ReplaceAllStringFunc(text, func(address string) string {
		if u, err := url.Parse(address); err == nil {
			return printable.ShownURL(u)
		}
		return "(a URL)"
	})
	return queries.ReplaceAllString(text, "")
}
