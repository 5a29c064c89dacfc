package tfcli

import (
	"cmp"
	"path/filepath"

	"github.com/hashicorp/hcl/v2/hclwrite"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Backend types that need care.
const (
	Local  = "local"
	Remote = "remote"
	Cloud  = "cloud"
)

// LocalDefaults has the settings of the local backend. Both are paths.
var LocalDefaults = map[string]string{"path": DefaultState, "workspace_dir": DefaultState + ".d"}

// Backend is a backend configuration.
type Backend struct {
	Type   string   `json:"type"`
	Config Settings `json:"config"`
}

// With returns a copy with more settings.
func (b Backend) With(more Settings) Backend { return Backend{b.Type, b.Config.With(more)} }

// In returns the backend as it is in a working directory: a local one has both paths, and they are absolute.
func (b Backend) In(dir string) Backend {
	b = b.With(nil)
	if b.Type == Local {
		for name, fallback := range LocalDefaults {
			b.Config[name] = filepath.Clean(fsutil.Absolute(dir, cmp.Or(b.Config.Text(name), fallback)))
		}
	}
	return b
}

// StateFile returns where a local backend with absolute paths keeps a workspace. It is empty for other backends.
func (b Backend) StateFile(workspace string) string {
	switch {
	case b.Type != Local:
		return ""
	case workspace == DefaultWorkspace:
		return b.Config.Text("path")
	}
	return filepath.Join(b.Config.Text("workspace_dir"), workspace, DefaultState)
}

// IsHosted reports whether HCP Terraform or a similar service names the workspaces and keeps the plans.
func (b Backend) IsHosted() bool { return b.Type == Cloud || b.Type == Remote }

// WritesAtInit reports whether the first init locks and writes an empty state, which a job that can only read cannot do.
func (b Backend) WritesAtInit() bool { return b.Type == "gcs" || b.Type == "azurerm" }

// InitializedBackend is terraform's record of the initialized backend. init compares the configuration with it, and stops or
// migrates the state if they differ.
type InitializedBackend struct {
	Backend
	Found bool // otherwise Backend is the implicit local one
}

// ReadInitializedBackend reads a RecordFile, which need not exist.
func ReadInitializedBackend(file string) InitializedBackend {
	var content struct{ Backend Backend }
	if !fsutil.LoadJSON(file, &content) || content.Backend.Type == "" {
		return InitializedBackend{Type: Local}
	}
	return InitializedBackend{Backend: content.Backend, Found: true}
}

// WriteRecord leaves out the hash of the configuration, so that init compares the settings one by one.
func WriteRecord(file string, b Backend) error {
	return fsutil.SaveJSON(file, Settings{"version": 3, "backend": b})
}

// FormatOverride returns an override file that sets a backend. It prefers native syntax, which no fileset of "*.json"
// matches. Nested settings need JSON, where blocks and objects look the same.
func FormatOverride(b Backend, tool provider.Tool) (name, text string, err error) {
	var object ctyjson.SimpleJSONValue
	if err := object.UnmarshalJSON([]byte(b.Config.encode())); err != nil {
		return "", "", err
	}
	for _, value := range object.AsValueMap() {
		if !value.Type().IsPrimitiveType() {
			return "override.tf.json", Settings{"terraform": Settings{"backend": Settings{b.Type: b.Config}}}.LiteralJSON(tool), nil
		}
	}
	f := hclwrite.NewFile()
	setAttributes(f.Body().AppendNewBlock("terraform", nil).Body().AppendNewBlock("backend", []string{b.Type}).Body(), object.AsValueMap())
	return "override.tf", string(f.Bytes()), nil
}
