package fsutil

import (
	"encoding/json"
	"io"
	"io/fs"
	"os"
	"sync"
)

// Load returns the text of a file, which is empty if it cannot be read.
func Load(path string) string {
	text, _ := os.ReadFile(path)
	return string(text)
}

// LoadHead is Load for at most the first bytes of a file.
func LoadHead(path string, limit int64) []byte {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close()
	head, _ := io.ReadAll(io.LimitReader(f, limit))
	return head
}

// Save replaces a private file, unless it has this text.
func Save(path, text string) error { return save(path, text, 0o600) }

func save(path, text string, mode fs.FileMode) error {
	if old, err := os.ReadFile(path); err == nil && string(old) == text {
		return nil
	}
	return Write(path, []byte(text), mode)
}

// ReadJSON reads a file into a value.
func ReadJSON(path string, value any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, value)
}

// LoadJSON reports whether it could read a file into a value.
func LoadJSON(path string, value any) bool { return ReadJSON(path, value) == nil }

// SaveJSON is Save for the JSON of a value.
func SaveJSON(path string, value any) error { return saveJSON(path, value, 0o600) }

// SavePublicJSON is SaveJSON for a value without secrets, which other users need: root may initialize an image that another user runs.
func SavePublicJSON(path string, value any) error { return saveJSON(path, value, 0o644) }

func saveJSON(path string, value any, mode fs.FileMode) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return save(path, string(text), mode)
}

var scratchDirs sync.Map

// ScratchDir creates a private temporary directory. The caller removes it; RemoveScratchDirs does if a signal leaves the caller no time.
func ScratchDir(prefix string) (string, error) {
	dir, err := os.MkdirTemp(Canonical(os.TempDir()), prefix)
	scratchDirs.Store(dir, nil)
	return dir, err
}

// RemoveScratchDirs is for a process that is about to exit.
func RemoveScratchDirs() {
	for dir := range scratchDirs.Range {
		_ = os.RemoveAll(dir.(string))
	}
}
