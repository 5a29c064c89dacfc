package source

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"mime"
	"net/url"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/client"
	"rules_tf_mirror/tools/internal/support/printable"
)

// The errors in this file continue a sentence such as "host X answers U with …". They hold no text of the answer.

// maxVersions limits a version list, which stays in memory for the whole run.
const maxVersions = 100_000

var (
	errEmpty           = errors.New("an empty body")
	errTooManyVersions = fmt.Errorf("a list that exceeds the limit of %d versions", maxVersions)
)

// decode reads the first JSON value of an answer. What follows it does not matter, and neither does the case of names.
func decode(body []byte, into any) error {
	err := json.NewDecoder(bytes.NewReader(body)).Decode(into)
	mistyped, isMistyped := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case err == nil:
		return nil
	case isMistyped:
		// Since Go 1.27, the path has the server's spelling and keys.
		return fmt.Errorf("an unexpected JSON type in the field %s", printable.Quote(strings.ToLower(mistyped.Field), 100))
	case client.IsPage(body):
		return errors.New("HTML or XML instead of JSON. Check for a login page or an intercepting proxy")
	default:
		return errors.New("invalid JSON")
	}
}

// checkContentType wants application/json, with any parameters.
func checkContentType(text string) error {
	if media, _, err := mime.ParseMediaType(text); err != nil || media != "application/json" {
		return fmt.Errorf("the content type %s; expected application/json. "+
			"Check for a login page or an intercepting proxy", printable.Quote(text, 60))
	}
	return nil
}

// parseReference makes a URL of a reference in an answer. The error does not hold the reference, which may be a secret.
func parseReference(base *url.URL, text string) (*url.URL, error) {
	u, err := base.Parse(text)
	switch {
	case text == "":
		return nil, errors.New("that is missing or empty")
	case err != nil:
		return nil, errors.New("that is not a URL")
	case u.User != nil:
		return nil, errors.New("that contains a user name or password, which cannot be stored in MODULE.bazel.lock")
	case u.Scheme != "http" && u.Scheme != "https", u.Host == "":
		return nil, errors.New("that is not an http or https URL")
	}
	u.Fragment, u.RawFragment = "", "" // is never sent
	return u, nil
}

// fileURL returns the URL of a package that an answer names. It is recorded and given to Bazel, so it must not lead
// into the user's own network, unless the server is there too.
func (s *server) fileURL(ctx context.Context, a *answer, text string) (*url.URL, error) {
	u, err := parseReference(a.FinalURL, text)
	if err == nil && a.Public {
		if err = s.client.CheckPublic(ctx, u); err != nil {
			err = fmt.Errorf("that is refused: %w", err)
		}
	}
	return u, err
}

// record returns what may be recorded about a package. The file name must be that of the package that was asked for, so
// that another one cannot stand in for it.
func (s *server) record(q question, u *url.URL, filename, shasum string) (fact.Package, error) {
	address, ephemeral := printable.URL(u)
	switch {
	case !provider.IsSHA256(strings.ToLower(shasum)):
		return fact.Package{}, errors.New("a shasum that is not 64 hex digits")
	case !q.isFilename(filename):
		return fact.Package{}, fmt.Errorf("the filename of another package; expected %q", q.filename())
	case s.block != nil:
		return fact.Package{Filename: filename, SHA256: strings.ToLower(shasum)}.WithoutURL(), nil
	case s.tokenBlock().IsDisclosedBy(address):
		return fact.Package{}, errors.New("a URL that contains the registry token and cannot be recorded")
	}
	return fact.Package{
		DownloadURL: address, Filename: filename, SHA256: strings.ToLower(shasum), Ephemeral: ephemeral,
	}, nil
}

// speaksKnown reports whether a list of plugin protocols has one that both tools know: 5 or 6. Entries that are no
// versions are passed over. A list without any version says nothing, so it is fine.
func speaksKnown(protocols []string) bool {
	silent := true
	for _, text := range protocols {
		v, err := provider.ParseVersion(text)
		if err != nil {
			continue
		}
		silent = false
		major, _, _ := strings.Cut(v.String(), ".")
		if (major == "5" || major == "6") && !v.IsPrerelease() {
			return true
		}
	}
	return silent
}

// parseHashes reads what the registry says about the packages of all platforms. No decision needs it, so what cannot be
// read counts as absent.
func parseHashes(raw json.RawMessage) map[provider.Platform][]provider.Hash {
	var packages map[string]struct{ Hashes []string }
	_ = json.Unmarshal(raw, &packages)
	found := map[provider.Platform][]provider.Hash{}
	for name, p := range packages {
		platform, err := provider.ParsePlatform(name)
		if err != nil {
			continue
		}
		for _, text := range p.Hashes {
			if hash, err := provider.ParseHash(text); err == nil {
				found[platform] = append(found[platform], hash)
			}
		}
	}
	return found
}
