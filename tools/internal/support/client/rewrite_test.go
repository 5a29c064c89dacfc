package client

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"rules_tf_mirror/tools/internal/support/debuglog/debuglogtest"
)

// TestRewrites follows the tests and the documentation of Bazel's UrlRewriter.
func TestRewrites(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		config, url string
		want        string // URLs; none: blocked
	}{
		{"", "http://e.com", "http://e.com"},
		{"block e.com", "https://e.com/a", ""},
		{"block e.com", "https://sub.e.com/a", ""},
		{"block e.com", "https://e.com:8443/a", ""},
		{"block e.com", "https://home.com/a", "https://home.com/a"},
		{"block *\n# but\n\n  allow e.com\r\n", "https://sub.e.com/a", "https://sub.e.com/a"},
		{"block *\nallow e.com", "https://f.com/a", ""},
		{"rewrite e.com/foo/(.*) m.com/$1/foo", "https://e.com/foo/bar?x=1", "https://m.com/bar?x=1/foo"},
		{"rewrite e.com/foo m.com/", "https://e.com/foo/bar", "https://e.com/foo/bar"}, // the whole must match
		{"rewrite (.*) m.com/$1\nrewrite (.*) $1", "http://e.com", "http://m.com/e.com http://e.com"},
		{"block e.com\nrewrite e.com/foo/(.*) m.com/$1", "https://e.com/foo/bar", "https://m.com/bar"},
		{"block *\nrewrite e.com/(.*) m.com/$1", "https://e.com/foo", ""},
		{"rewrite e.com/(.*) http://m.com/$1", "https://e.com/bar", "http://m.com/bar"},
		{"rewrite e.com/(.*) m.com/$1", "http://e.com/bar", "http://m.com/bar"},
		{"rewrite e.com/(.*) m.com/$1_x", "https://e.com/a", "https://m.com/a_x"},
		{"rewrite e.com/(?<rest>.*) m.com/${rest}", "https://e.com/a", "https://m.com/a"},
		{"rewrite e.com/(.*) /$1", "https://e.com/a", ""},
		{"rewrite (.*) m.com/$1\rrewrite (.+) m.com/$1", "http://e.com", "http://m.com/e.com"},
		// These results are those of java.util.regex.
		{`rewrite (?!e\.com)(.*) m.com/$1`, "https://e.com/a/b", "https://e.com/a/b"},
		{`rewrite e.com/(?!x)(.*)(?<!y) m\.com/\$$1`, "https://e.com/a/b", "https://m.com/$a/b"},
		{`rewrite e.com/(.*) m.com/$10`, "https://e.com/a/b", "https://m.com/a/b0"},
		{`rewrite (?<h>e.com)/(.*) m.com/$2/$1/${h}`, "https://e.com/a/b", "https://m.com/a/b/e.com/e.com"},
		{`rewrite e.com/(.*?) m.com/$1/x/`, "https://e.com/a/b", "https://m.com//x/a/b"},
		{`rewrite \Qe.com\E\/([^/]++)/(\p{Alnum}+) m.com/$2/$1`, "https://e.com/a/b", "https://m.com/b/a"},
		{`rewrite e.com/(.)*+b m.com`, "https://e.com/a/b", "https://e.com/a/b"},
		{`rewrite (?i)E.COM/(x)?([\w-.\_/]+) m.com/$1$2/$0`, "https://e.com/a/b", "https://m.com/a/b/e.com/a/b"},
		{`rewrite e.com/(.*) m.com/$2`, "https://e.com/a/b", ""},
		{`rewrite e.com/(.*) m.com/$x`, "https://e.com/a/b", ""},
		{`rewrite f.com/(.*) m.com/$2`, "https://e.com/a/b", "https://e.com/a/b"},
		{`rewrite e.com/(?<n>a)\k<n>?/([\p{Lower}]{1,2}+) m.com/$2`, "https://e.com/a/b", "https://m.com/b"},
	} {
		r, err := ParseRewrites("f.cfg", []byte(test.config))
		if err != nil {
			t.Errorf("%s: %v", test.config, err)
			continue
		}
		targets, err := r.apply(parse(t, test.url))
		var got []string
		for _, to := range targets {
			got = append(got, to.url.String())
		}
		if strings.Join(got, " ") != test.want || (err != nil) != (test.want == "") {
			t.Errorf("%s: %v, %v, want %q", test.config, got, err, test.want)
		}
	}
}

// regexp2 bounds its backtracking stack. A group that repeats for each character of a long signed URL stays within that bound.
func TestRewriteOfLongURL(t *testing.T) {
	t.Parallel()
	r, err := newRule(1, `e.com/((?:\w|/)*)`, "m.com/$1")
	if err != nil {
		t.Fatal(err)
	}
	rest := strings.Repeat("abc/", 2048)
	if got, matched, err := r.rewrite("e.com/" + rest); got != "m.com/"+rest || !matched || err != nil {
		t.Errorf("rewrite = %d bytes, %t, %v", len(got), matched, err)
	}
}

// TestBadRewrites: an error names the line.
func TestBadRewrites(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		"hello", "allow", "block a b", "rewrite a", "rewrite a b c", "all_blocked_message",
		"rewrite [a-z&&[^b]] c", "rewrite (a c",
	} {
		_, err := ParseRewrites("dir/f.cfg", []byte("all_blocked_message one\n\n"+line+"\nblock *"))
		if err == nil || !strings.HasPrefix(err.Error(), "dir/f.cfg:3: ") {
			t.Errorf("%s: error %v, want the line", line, err)
		}
	}
}

// TestRewrittenRequests: each rewritten URL is asked in order, with the login of its own host.
func TestRewrittenRequests(t *testing.T) {
	debuglogtest.Forbid(t, "SECRET")
	config := `rewrite h.example/both/(.*) down.example/$1
rewrite h.example/both/(.*) mirror.example/$1
rewrite h.example/login/(.*) me:pw@mirror.example/$1
rewrite h.example/inside/(.*) http://127.0.0.1/$1
rewrite h.example/same/(.*) h.example/$1
block h.example
allow api.h.example
all_blocked_message Ask the build team
`
	for _, test := range []struct {
		url    string
		want   string // host and login of each request
		status int    // 0: error
	}{
		{"https://h.example/both/a", "down.example down.example mirror.example:Basic dTpw", 200},
		{"https://h.example/both/404", "down.example down.example mirror.example:Basic dTpw", 0}, // down may have it
		{"https://h.example/login/a", "mirror.example:Basic bWU6cHc=", 200},
		{"https://h.example/inside/a", "127.0.0.1", 200}, // named by the user
		{"https://h.example/same/a", "", 0},
		{"https://api.h.example/a", "api.h.example:Bearer SECRET", 200},
	} {
		t.Run(test.url, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				rewrites, err := ParseRewrites("f.cfg", []byte(config))
				if err != nil {
					t.Fatal(err)
				}
				getenv := writeNetrc(t, "machine mirror.example login u password p")
				answer := func(w http.ResponseWriter, r *http.Request) {
					if r.Host == "down.example" {
						w.WriteHeader(503)
					} else if r.URL.Path == "/404" {
						w.WriteHeader(404)
					}
				}
				c, i := connect(t, Options{Rewrites: rewrites, Getenv: getenv}, answer)
				r := request(t, test.url)
				r.Token, r.PublicOnly = "SECRET", true
				response, err := c.Get(t.Context(), r)
				var got []string
				for _, sent := range i.requests {
					got = append(got, strings.TrimSuffix(sent.Host+":"+sent.Header.Get("Authorization"), ":"))
				}
				if strings.Join(got, " ") != test.want {
					t.Errorf("requests %q, want %q", got, test.want)
				}
				asked := "" // the other host
				if last := len(i.requests) - 1; last >= 0 && !strings.Contains(test.url, i.requests[last].Host) {
					asked = i.requests[last].Host
				}
				switch {
				case test.status == 0 && test.want == "":
					failure(t, err, "cannot send a request to h.example: f.cfg blocks this host\nAsk the build team")
				case test.status == 0:
					failure(t, err, "down.example returned 503")
				case err != nil || response.Status != test.status || response.FinalURL.String() != test.url ||
					response.AskedHost != asked:
					t.Errorf("Get = %+v, %v", response, err)
				}
			})
		})
	}
}

func TestOriginBehindFailingMirror(t *testing.T) {
	t.Parallel()
	const mirror, origin = "rewrite (h.example/.*) mirror.example/$1\n", "rewrite (h.example/.*) $1\n"
	for name, c := range map[string]struct {
		config                   string
		ofMirror, ofOrigin, want int
	}{
		"the mirror refuses":          {mirror + origin, 403, 404, 404},
		"the mirror wants a login":    {mirror + origin, 401, 404, 404},
		"the mirror is down":          {mirror + origin, 503, 404, 404},
		"a firewall hides the origin": {mirror + origin, 401, 403, 401},
		"the mirror is the fallback":  {origin + mirror, 403, 404, 403},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				rewrites, err := ParseRewrites("f.cfg", []byte(c.config))
				if err != nil {
					t.Fatal(err)
				}
				client, _ := connect(t, Options{Rewrites: rewrites}, func(w http.ResponseWriter, r *http.Request) {
					w.WriteHeader(map[string]int{"mirror.example": c.ofMirror, "h.example": c.ofOrigin}[r.Host])
				})
				hasStatus := func(err error) bool {
					e, ok := errors.AsType[*Error](err)
					return ok && e.Status == c.want
				}
				response, err := client.Get(t.Context(), request(t, "https://h.example/a"))
				if isAnswer := err == nil && response.Status == c.want; !isAnswer && (c.want == 404 || !hasStatus(err)) {
					t.Errorf("Get = %+v, %v; want %d", response, err, c.want)
				}
				if _, err := client.Download(t.Context(), request(t, "https://h.example/a"), t.TempDir(), "", nil); !hasStatus(err) {
					t.Errorf("Download = %v, want %d", err, c.want)
				}
			})
		})
	}
}

// The file that blocks a host is named, with a line that would allow it.
func TestBlocked(t *testing.T) {
	t.Parallel()
	rewrites, err := ParseRewrites("f.cfg", []byte("block *"))
	if err != nil {
		t.Fatal(err)
	}
	c, _ := connect(t, Options{Rewrites: rewrites}, status(200))
	_, err = c.Get(t.Context(), request(t, "https://h.example/a"))
	failure(t, err, "f.cfg blocks this host\nAdd a rewrite line for it there, or `allow h.example`")
}

// TestRewritesAndRedirects: as in Bazel, redirects are followed wherever they lead, also by another client.
func TestRewritesAndRedirects(t *testing.T) {
	t.Parallel()
	rewrites, err := ParseRewrites("f.cfg", []byte("block cdn.example\nrewrite h.example/(.*) mirror.example/$1"))
	if err != nil {
		t.Fatal(err)
	}
	c, i := connect(t, Options{Rewrites: rewrites}, hops("/b https://cdn.example/c", status(200)))
	if _, err := c.Get(t.Context(), request(t, "https://h.example/a")); err != nil {
		t.Error(err)
	}
	i.handler = hops("/b https://cdn.example/c", status(200))
	response, err := (&http.Client{Transport: c.RoundTripper("h.example", 0, time.Minute)}).Get("https://h.example/a")
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	var hosts []string
	for _, r := range i.requests {
		hosts = append(hosts, r.Host+r.URL.Path)
	}
	const once = "mirror.example/a mirror.example/b cdn.example/c"
	if got := strings.Join(hosts, " "); got != once+" "+once {
		t.Errorf("requests %s, want twice %s", got, once)
	}
}
