package resolution

// Column names some roots whose versions are compared with those of other roots.
type Column struct {
	Name  string   `json:"name"`
	Roots []string `json:"roots"`
}
