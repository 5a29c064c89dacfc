package withmirror

import (
	"path/filepath"

	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/serve/wrapper"
)

// OpenWithoutWriting is Open on a full disk, for a short command that goes on as the wrapper in its own process. The mirror's wrapper does
// not exist, so a child that starts the tool fails.
func OpenWithoutWriting(settings wrapper.Settings) (_ Mirror, err error) {
	settings.EmptyDir, err = onpath.EmptyDir()
	return Mirror{settings: settings, wrapper: filepath.Join(settings.EmptyDir, string(settings.Tool))}, err
}
