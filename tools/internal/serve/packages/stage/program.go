package stage

// Program is a locked program that a command may run besides the default version of the tool, such as one of other_versions.
type Program struct {
	Name       string `json:"name"`
	Version    string `json:"version"`              // empty if its constraint is unresolved
	Constraint string `json:"constraint,omitempty"` // set only then
	Missing    string `json:"missing,omitempty"`    // why it is unavailable; the fields below are then empty

	SHA256     string `json:"sha256,omitempty"`     // of its archive
	File       string `json:"file,omitempty"`       // the name of its executable
	Repository string `json:"repository,omitempty"` // Bazel's, if that is fetched on demand
	Path       string `json:"path,omitempty"`       // of the executable, once it is fetched; absolute
}
