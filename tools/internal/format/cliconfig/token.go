package cliconfig

import (
	"context"
	"fmt"
	"strings"

	"github.com/opentofu/svchost"
	"golang.org/x/net/http/httpguts"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

// Token is a secret. It never prints itself.
type Token struct {
	value  string
	origin string // a variable, a block or a helper; for messages
	absent string // why there is no token, if more can be said than that nobody set one
}

func newToken(value, origin string) Token {
	t := Token{value: value, origin: origin}
	if value == "" {
		t.absent = origin + " is empty"
	}
	return t
}

// Reveal returns the secret for the Authorization header, empty for none.
func (t Token) Reveal() string { return t.value }

// Format hides the secret from every verb.
func (t Token) Format(state fmt.State, _ rune) { fmt.Fprint(state, "(token)") }

// Withheld returns no token, with the reason for Explain. Where there is no token, nothing changes.
func (t Token) Withheld(reason string) Token {
	if t.value == "" {
		return t
	}
	return Token{absent: reason}
}

// Explain says after a 401 or 403 whether a token was sent and how to set one.
func (t Token) Explain(host string, sent bool) string {
	switch {
	case sent:
		return "the token of " + t.origin + " was sent and refused; check that it is valid and has read access"
	case t.value != "":
		return "the token of " + t.origin + " was not sent, because a redirect led to another host, or to plain http"
	case t.absent != "":
		return "no token was sent: " + t.absent
	case strings.Contains(host, ":"): // no shell can set a variable with a colon in its name
		return fmt.Sprintf(`no token was sent; write credentials %q { token = "…" } into the CLI configuration`,
			svchost.ForDisplay(host))
	}
	return "no token was sent; set the environment variable " + variablePrefix +
		strings.NewReplacer("-", "__", ".", "_").Replace(host) + ", or write a credentials block for this host"
}

// Token returns the token of a host. The first of these that says anything about the host counts, even if it says that
// there is no token: the variable TF_TOKEN_…, a credentials block, the credentials helper. The helper runs at most once
// per host.
//
// An error is of kind credentials, or the cause of ctx's end. It never holds a token. An empty token is no error. The
// tools send an Authorization header even then, but some servers refuse it and none needs it.
func (c *Config) Token(ctx context.Context, host string) (token Token, err error) {
	token, ok := c.tokens[host]
	if !ok && c.helper != nil {
		token, err = c.helperTokens.Do(ctx, host, func(ctx context.Context) (Token, error) {
			return c.helper.ask(ctx, c.system.Environ, host)
		})
	}
	if err == nil && !httpguts.ValidHeaderFieldValue(token.value) { // typically it ends with the line break of a file
		err = fact.Errorf(fact.NoCredentials,
			"the token of %s for host %s contains a line break or another control character; remove it",
			token.origin, host)
	}
	if err != nil {
		return Token{}, err
	}
	return token, nil
}

// variablePrefix begins the names of variables with tokens.
const variablePrefix = "TF_TOKEN_"

// readTokenVariables reads the TF_TOKEN_… variables. In their names, a double underscore is a hyphen and a single one a
// dot. Names that mean no valid host are ignored. If two mean the same host, the later counts.
func (c *Config) readTokenVariables() {
	for _, pair := range c.system.Environ {
		name, value, _ := strings.Cut(pair, "=")
		encoded, ok := strings.CutPrefix(name, variablePrefix)
		if !ok {
			continue
		}
		written := strings.ReplaceAll(strings.ReplaceAll(encoded, "__", "-"), "_", ".")
		// Punycode counts here. ForDisplay makes Unicode of it, which ParseHost wants.
		if host, err := provider.ParseHost(svchost.ForDisplay(written)); err == nil {
			c.tokens[host] = newToken(value, name)
		}
	}
}
