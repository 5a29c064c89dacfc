package deployment

import (
	"path"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
)

// StoreName is the directory of the workspace where root modules keep plans and data.
const StoreName = ".bazel-tf"

// StoreOf returns the name of a root's directory in StoreName.
func StoreOf(label string) string {
	return strings.NewReplacer("+", "++", "/", "+", ":", "+").Replace(strings.TrimLeft(label, "/:"))
}

// BackendRecord returns the file that exists once a root's backend has been initialized in a checkout.
func BackendRecord(label string) string {
	return path.Join(StoreName, StoreOf(label), "data", tfcli.RecordFile)
}
