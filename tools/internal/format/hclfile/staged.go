package hclfile

import (
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// Staged has texts that are read in place of existing files, so that a command can try an edit before it writes anything. The keys are
// absolute paths without symbolic links. With nil, every file is read from the disk.
type Staged map[string][]byte

// Read returns the staged text of a file, also through a symbolic link, or else what textfile.Read returns. The caller must not change it.
func (s Staged) Read(path string) ([]byte, error) {
	if len(s) > 0 { // resolving links takes system calls
		if text, isStaged := s[fsutil.RealPath(path)]; isStaged {
			return text, nil
		}
	}
	return textfile.Read(path)
}
