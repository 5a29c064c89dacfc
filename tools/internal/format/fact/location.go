package fact

import (
	"cmp"
	"encoding/json"
	"strings"
)

// WithoutURL returns the package as it is recorded if its URL came through a user's host block.
func (p Package) WithoutURL() Package {
	return Package{Filename: p.Filename, SHA256: p.SHA256, Ephemeral: true}
}

// LacksURL reports whether only the registry can tell where the package is.
func (p Package) LacksURL() bool { return p.Ephemeral && p.DownloadURL == "" }

// WithoutURL returns the package as it is recorded if its location came through a user's host block.
func (p ModulePackage) WithoutURL() ModulePackage {
	p.DownloadURL, p.Repository, p.Ephemeral = "", "", true
	return p
}

// LacksURL reports whether only the registry can tell where the package is.
func (p ModulePackage) LacksURL() bool {
	return p.Ephemeral && p.DownloadURL == "" && p.Repository == ""
}

// URL returns where a fact locates the package of a provider or module, even if the fact is malformed. It is empty for other
// facts.
func (f Facts) URL(key string) string {
	var location struct {
		DownloadURL string `json:"download_url"`
		Repository  string `json:"repository"`
	}
	if about := ParseKey(key); about.Topic == PackageTopic && about.Subject != OfTool {
		_ = json.Unmarshal(f[key], &location)
	}
	return cmp.Or(location.DownloadURL, location.Repository)
}

// RemoveURL removes what URL returns from a fact.
func (f Facts) RemoveURL(key string) {
	var members map[string]any
	if f.URL(key) == "" || json.Unmarshal(f[key], &members) != nil {
		return
	}
	delete(members, "download_url")
	delete(members, "repository")
	members["ephemeral"] = true
	f.Set(key, members)
}

// SameContent reports whether a recorded provider package and one that was just found differ only in how they are obtained,
// where one of them has no URL. Users with and without a host block share such facts.
func SameContent(key string, recorded, found json.RawMessage) bool {
	if about := ParseKey(key); about.Topic != PackageTopic || about.Subject != OfProvider || recorded == nil || found == nil {
		return false
	}
	var old, now Package
	if strictUnmarshal(recorded, &old) != nil || old.check() != nil || strictUnmarshal(found, &now) != nil {
		return false
	}
	isUnambiguous := Same(recorded, Encode(old)) // Go ignores the case of member names, and Bazel does not
	return isUnambiguous && old.SHA256 == now.SHA256 && (old.LacksURL() || now.LacksURL() && old.Mirror == "")
}

// IsPublic reports whether the package is known to need no login. GitHub serves no private release at such a URL.
func (p Package) IsPublic() bool {
	isGitHubRelease := strings.HasPrefix(p.DownloadURL, "https://github.com/") && strings.Contains(p.DownloadURL, "/releases/download/")
	return isGitHubRelease || strings.HasPrefix(p.DownloadURL, "https://releases.hashicorp.com/")
}

// IsPublic reports whether the package is known to need no login. It has both a commit and a URL only if its Git host has served the
// archive without one.
func (p ModulePackage) IsPublic() bool { return p.Commit != "" && p.DownloadURL != "" }
