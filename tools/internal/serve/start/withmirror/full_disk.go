package withmirror

import (
	"path/filepath"

	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/serve/wrapper"
)

// OpenWithoutWriting returns a Mirror without installing the wrapper or the shims, for when Open fails on a full disk. It serves a short
// command that goes on as the wrapper in its own process. A child that starts Terraform fails, because the wrapper's file does not exist.
func OpenWithoutWriting(settings wrapper.Settings) (_ Mirror, err error) {
	settings.EmptyDir, err = onpath.EmptyDir()
	return Mirror{settings: settings, wrapper: filepath.Join(settings.EmptyDir, string(settings.Tool))}, err
}
