package terragrunt

import (
	"crypto/sha1"
	"encoding/base64"
	"net/url"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// CacheDir is the download directory that a unit has by default.
const CacheDir = ".terragrunt-cache"

// Hash is Terragrunt's hash for the names in its download directory.
func Hash(text string) string {
	sum := sha1.Sum([]byte(text))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

var forcedGetters = lazyregexp.New(`^((?:[A-Za-z0-9]+::)*)(?s:(.*))$`)

// CopyName returns the name of the directory into which Terragrunt copies a source, which is a URL in normal form. The name depends on
// neither the subdirectory nor the query.
func CopyName(source string) (name string, query url.Values, _ error) {
	parts := forcedGetters.FindStringSubmatch(source)
	u, err := url.Parse(parts[2])
	if err != nil {
		return "", nil, err
	}
	query, u.RawQuery = u.Query(), ""
	u.Path, _, _ = strings.Cut(u.Path, "//")
	return Hash(parts[1] + u.String()), query, nil
}
