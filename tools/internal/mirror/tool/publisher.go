package tool

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// publisher says where the releases of a tool are. {version}, {os} and {arch} stand for those of a file, and {tar} for
// "zip" on Windows and "tar.gz" elsewhere. {exe} is ".exe" on Windows.
type publisher struct {
	repository string // OWNER/NAME of the sources on GitHub

	index     string                         // address of the list of versions; empty: only exact versions can be had
	versions  func([]byte) ([]string, error) // reads that list
	dir       string                         // address of a release's files
	archive   string                         // names of files there
	sums      string
	signature string // OpenPGP signature over sums; empty if there is none
}

var publishers = map[string]publisher{
	"terraform": {
		repository: "hashicorp/terraform",
		index:      "https://releases.hashicorp.com/terraform/index.json", versions: hashicorpVersions,
		dir:     "https://releases.hashicorp.com/terraform/{version}/",
		archive: "terraform_{version}_{os}_{arch}.zip",
		sums:    "terraform_{version}_SHA256SUMS", signature: "terraform_{version}_SHA256SUMS.sig",
	},
	"tofu": { // its .sig is cosign's and no OpenPGP signature
		repository: "opentofu/opentofu",
		index:      "https://get.opentofu.org/tofu/api.json", versions: opentofuVersions,
		dir:     "https://github.com/opentofu/opentofu/releases/download/v{version}/",
		archive: "tofu_{version}_{os}_{arch}.zip",
		sums:    "tofu_{version}_SHA256SUMS", signature: "tofu_{version}_SHA256SUMS.gpgsig",
	},
	fact.Terragrunt: { // its files have no version in their names
		repository: "gruntwork-io/terragrunt", dir: github("gruntwork-io/terragrunt"),
		archive: "terragrunt_{os}_{arch}{exe}.zip", sums: "SHA256SUMS", signature: "SHA256SUMS.gpgsig",
	},
	"tflint": { // its files have no version in their names
		repository: "terraform-linters/tflint", dir: github("terraform-linters/tflint"),
		archive: "tflint_{os}_{arch}.zip", sums: "checksums.txt",
	},
	"terraform-docs": {
		repository: "terraform-docs/terraform-docs", dir: github("terraform-docs/terraform-docs"),
		archive: "terraform-docs-v{version}-{os}-{arch}.{tar}", sums: "terraform-docs-v{version}.sha256sum",
	},
}

func github(repository string) string {
	return "https://github.com/" + repository + "/releases/download/v{version}/"
}

// rulesetName is the name of a tflint ruleset as a tool. It has the repository on GitHub, which is called like the
// program.
var rulesetName = lazyregexp.New(`^tflint-ruleset/([\w.-]+/(tflint-ruleset-[\w.-]+))$`)

func publisherOf(tool string) (p publisher, ok bool) {
	if ruleset := rulesetName.FindStringSubmatch(tool); ruleset != nil { // released as tflint is
		archive := ruleset[2] + "_{os}_{arch}.zip"
		return publisher{repository: ruleset[1], dir: github(ruleset[1]), archive: archive, sums: "checksums.txt"}, true
	}
	p, ok = publishers[tool]
	return p, ok
}

// GoModule returns the path of the Go module that a tool is built from, or "" for an unknown tool.
func GoModule(tool string) string {
	if p, ok := publisherOf(tool); ok {
		return "github.com/" + p.repository
	}
	return ""
}

// checkSigned fails for a release of Terragrunt from before its publisher began to sign.
func checkSigned(tool string, v provider.Version) error {
	if first, _ := provider.ParseVersion(fact.OldestTerragrunt); tool == fact.Terragrunt && v.Compare(first) < 0 {
		return fact.Errorf(fact.BadConstraint, "releases before %s have no signature, so they cannot be locked.\n"+
			"Choose a later one, or remove terragrunt_version from tf.download and install Terragrunt yourself, unverified", first)
	}
	return nil
}

// expand fills in a template for a version.
func expand(template string, v provider.Version, p provider.Platform) string {
	tar, exe := "tar.gz", ""
	if p.OS == "windows" {
		tar, exe = "zip", ".exe"
	}
	return strings.NewReplacer("{version}", v.String(), "{os}", p.OS, "{arch}", p.Arch, "{tar}", tar, "{exe}", exe).Replace(template)
}

func hashicorpVersions(index []byte) ([]string, error) {
	var list struct{ Versions map[string]struct{} }
	err := json.Unmarshal(index, &list)
	return slices.Collect(maps.Keys(list.Versions)), err
}

func opentofuVersions(index []byte) ([]string, error) {
	var list struct{ Versions []struct{ ID string } }
	err := json.Unmarshal(index, &list)
	var versions []string
	for _, version := range list.Versions {
		versions = append(versions, version.ID)
	}
	return versions, err
}

func githubVersion(document []byte) ([]string, error) {
	var release struct {
		Tag string `json:"tag_name"`
	}
	err := json.Unmarshal(document, &release)
	return []string{strings.TrimPrefix(release.Tag, "v")}, err
}
