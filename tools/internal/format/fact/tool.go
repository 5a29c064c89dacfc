package fact

import (
	"errors"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
)

const (
	// Terragrunt is the name of that tool.
	Terragrunt = "terragrunt"
	// OldestTerragrunt is its first release with a signature.
	OldestTerragrunt = "0.98.0"
)

// Tool is a program that is wanted, such as terraform itself.
type Tool struct {
	Name    string `json:"name"`    // such as terraform, or tflint-ruleset/<owner>/<repository>
	Version string `json:"version"` // constraint as written
}

// ToolPackage is the value of a tool/ fact: where the archive of one platform is and what it hashes to, or that there
// is none.
type ToolPackage struct {
	DownloadURL string `json:"download_url,omitempty"`
	SHA256      string `json:"sha256,omitempty"` // lower-case hex
	// Official: signed by the built-in key. Community: by that of tool_key. Checksum: nobody signs the tool.
	Tier        Tier `json:"tier,omitempty"`
	Unavailable bool `json:"unavailable,omitempty"`
}

// SelectedTool returns the recorded version of a tool for a constraint; ok is false if there is none.
func (f Facts) SelectedTool(name string, c provider.Constraint) (v provider.Version, ok bool, err error) {
	return f.selected(ResolveToolKey(name, c), c)
}

// ToolVersions returns the versions of a tool that have a tool/ fact.
func (f Facts) ToolVersions(name string) []provider.Version {
	found := map[provider.Version]bool{}
	for key := range f {
		rest, ok := strings.CutPrefix(key, "tool/"+name+"/")
		if v, err := provider.ParseVersion(path.Dir(rest)); ok && err == nil {
			found[v] = true
		}
	}
	return slices.Collect(maps.Keys(found))
}

// Tool returns the recorded archive of a tool; ok is false if there is none.
func (f Facts) Tool(name string, v provider.Version, p provider.Platform) (pkg ToolPackage, ok bool, err error) {
	key := ToolKey(name, v, p)
	if ok, err = f.read(key, &pkg); !ok || err != nil {
		return ToolPackage{}, false, err
	}
	err = malformed(key, pkg.check())
	return pkg, err == nil, err
}

func (p ToolPackage) check() error {
	if p.Unavailable {
		if p != (ToolPackage{Unavailable: true}) {
			return errors.New(`"unavailable" excludes every other field`)
		}
		return nil
	}
	u, err := url.Parse(p.DownloadURL)
	if err != nil || u.Scheme != "https" || u.Host == "" || !provider.IsSHA256(p.SHA256) || p.Tier == "" {
		return errors.New("it lacks an https address, a sha256 of 64 lower-case hex digits, or a tier")
	}
	return nil
}

// HasToolArchive reports whether any tool has an archive with a checksum.
func (f Facts) HasToolArchive(sha256 string) bool {
	for key := range f {
		if ParseKey(key).Subject == OfTool && f.checksumOf(key) == sha256 {
			return true
		}
	}
	return false
}
