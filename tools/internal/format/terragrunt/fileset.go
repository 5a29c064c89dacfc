package terragrunt

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/bmatcuk/doublestar/v4"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// fileSet treats the name of a file like its content, since either can reach a URL.
func (s *scope) fileSet(dir string, others []cty.Value) (cty.Value, error) {
	if len(others) != 1 || others[0].Type() != cty.String || others[0].IsNull() || strings.ContainsAny(dir, "*?[{") {
		return cty.NilVal, errors.New("fileset with other arguments than a directory and a pattern")
	}
	dir = resolve(filepath.Dir(s.file), dir)
	base, pattern := doublestar.SplitPattern(path.Clean("./" + others[0].AsString()))
	pattern = strings.ReplaceAll(pattern, "[!", `[\!`) // for Terragrunt, only ^ negates a class
	matches, err := doublestar.Glob(checkoutFS{s.run, filepath.Join(dir, base)}, pattern, doublestar.WithFailOnIOErrors())
	if err != nil {
		return cty.NilVal, err
	}
	names := cty.NewValueSet(cty.String)
	for _, match := range matches {
		file := filepath.Join(dir, base, match)
		if real, err := s.locate(file); errors.Is(err, fs.ErrNotExist) || err == nil && !fsutil.IsRegular(real) {
			continue
		}
		if _, err := s.locateToRead(file); err != nil {
			return cty.NilVal, err
		}
		names.Add(pathValue(fsutil.Relative(dir, file)))
	}
	return cty.SetValFromValueSet(names), nil
}

// checkoutFS is a directory in which only what locate finds can be opened.
type checkoutFS struct {
	*run
	dir string
}

func (c checkoutFS) Open(name string) (fs.File, error) {
	if c.lookups++; c.lookups > maxLookups {
		return nil, fmt.Errorf("fileset beyond the limit of %d directory lookups", maxLookups)
	}
	real, err := c.locate(filepath.Join(c.dir, name))
	if err != nil {
		return nil, err
	}
	return os.Open(real)
}
