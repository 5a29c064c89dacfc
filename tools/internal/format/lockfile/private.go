package lockfile

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
)

// PrivateChecksums returns the sorted checksums of those archives of providers and modules that are not known to be public. text is a
// lockfile, or the stamp of a fetched package.
//
// It looks at every object, also inside a string, because a Bazel without facts stores packages as attributes of repositories.
func PrivateChecksums(text []byte) ([]string, error) {
	var document any
	if err := json.Unmarshal(bytes.TrimPrefix(text, byteOrderMark), &document); err != nil {
		return nil, err
	}
	checksums := slices.DeleteFunc(privateIn(document), func(checksum string) bool { return checksum == "" })
	slices.Sort(checksums)
	return slices.Compact(checksums), nil
}

func privateIn(value any) (checksums []string) {
	switch value := value.(type) {
	case string:
		var inner any
		if strings.Contains(value, "{") && json.Unmarshal([]byte(value), &inner) == nil {
			return privateIn(inner)
		}
	case []any:
		for _, element := range value {
			checksums = append(checksums, privateIn(element)...)
		}
	case map[string]any:
		for _, member := range value {
			checksums = append(checksums, privateIn(member)...)
		}
		if value["sha256"] != nil {
			checksums = append(checksums, privateOfPackage(fact.Encode(value))...)
		}
	}
	return checksums
}

// privateOfPackage returns nothing for an object that is no package of ours, such as a tool's archive or another extension's download.
func privateOfPackage(object []byte) []string {
	var module fact.ModulePackage
	var provider fact.Package
	_, _ = json.Unmarshal(object, &module), json.Unmarshal(object, &provider) // another extension's members may have other types
	isModule := strings.HasPrefix(module.Content, "h1:")
	isFromRegistry := provider.DownloadURL != "" && provider.Filename != ""
	isProvider := isFromRegistry || provider.Ephemeral || provider.Mirror != ""
	switch {
	case isModule && !module.IsPublic():
		return []string{module.SHA256, module.PackedSHA256}
	case !isModule && isProvider && !provider.IsPublic():
		return []string{provider.SHA256}
	}
	return nil
}
