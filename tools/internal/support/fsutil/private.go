package fsutil

import (
	"encoding/json"
	"os"
)

// Load returns the text of a file, which is empty if it cannot be read.
func Load(path string) string {
	text, _ := os.ReadFile(path)
	return string(text)
}

// Save replaces a private file, unless it has this text.
func Save(path, text string) error {
	if old, err := os.ReadFile(path); err == nil && string(old) == text {
		return nil
	}
	return Write(path, []byte(text), 0o600)
}

// LoadJSON reports whether it could read a file into a value.
func LoadJSON(path string, value any) bool { return json.Unmarshal([]byte(Load(path)), value) == nil }

// SaveJSON is Save for the JSON of a value.
func SaveJSON(path string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return Save(path, string(text))
}
