package remember

import (
	"os"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/provider"
)

// worthRemembering is the size above which hashing a file takes longer than reading a record.
const worthRemembering = 128 << 10

// SHA256 returns the hash of a file, such as the providers.json of a large repository, which each command compares.
func SHA256(file string) (string, error) {
	if info, err := os.Stat(file); err != nil || info.Size() < worthRemembering {
		return provider.FileSHA256(file)
	}
	file, err := filepath.Abs(file)
	if err != nil {
		return "", err
	}
	return Value([]string{"sha256", file}, func(watch func(string)) (string, error) {
		watch(file)
		return provider.FileSHA256(file)
	})
}
