package printable

import (
	"net/url"
	"strings"
)

// maxSegment is the length in bytes above which a segment of a path is taken for a signature.
const maxSegment = 100

// MinSecret is the length in bytes of the shortest text that is taken for a credential. A shorter one would be found in any text.
const MinSecret = 6

// ShownURL returns what a message may show of a URL.
func ShownURL(u *url.URL) string {
	text, _ := URL(u)
	return text
}

// URL returns the part of a URL that may be shown and recorded. ephemeral says that the rest is a secret that makes the
// URL work, mostly for a short time: a query, a segment of more than 100 bytes, or an object in the storage of HCP
// Terraform, whose path is signed. User information and fragment are always left out.
func URL(u *url.URL) (shown string, ephemeral bool) {
	part := url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path, RawPath: u.RawPath, Opaque: u.Opaque}
	segments := strings.SplitAfter(u.EscapedPath(), "/")
	// That storage is a host of its own. In a Terraform Enterprise it is a folder.
	archivist := strings.EqualFold(u.Hostname(), "archivist.terraform.io")
	for i, segment := range segments {
		object := i > 0 && segment != "" && (archivist || segments[i-1] == "_archivist/")
		if len(segment) > maxSegment || object {
			part.RawPath = strings.Join(segments[:i], "")
			part.Path, _ = url.PathUnescape(part.RawPath) // it was valid, and it was cut at a slash
			return part.String(), true
		}
	}
	return part.String(), u.RawQuery != "" || u.ForceQuery
}
