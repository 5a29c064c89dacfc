package tfversions

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// CurrentBlocks returns the current blocks of all files in the checkout, whether or not locking maintains them. A tracked file that is
// missing, as in a sparse checkout, is read from HEAD.
func (c Checkout) CurrentBlocks(ctx context.Context) (blocks Blocks, _ error) {
	names, err := c.allFiles(ctx)
	if err != nil {
		return nil, err
	}
	texts, missing := map[string][]byte{}, []string{}
	for _, name := range names {
		texts[name], err = textfile.Read(filepath.Join(c.Dir, filepath.FromSlash(name)))
		if errors.Is(err, fs.ErrNotExist) {
			missing = append(missing, name)
		} else if err != nil {
			return nil, err
		}
	}
	if head := c.head(); head != nil && len(missing) > 0 {
		committed, err := head.ReadThroughLinks(ctx, missing)
		if err != nil {
			return nil, fmt.Errorf("cannot read %s from HEAD: %w", missing[0], err)
		}
		maps.Copy(texts, committed)
	}
	for _, name := range names {
		file, err := Parse(name, texts[name], c.Tool)
		if err != nil {
			return nil, err
		}
		for _, r := range file {
			blocks = append(blocks, r.Parts().Where(Block.IsCurrent)...)
		}
	}
	return blocks, nil
}

// allFiles returns the paths of the versions files, without those that Git ignores. Without Git, it skips what init has downloaded.
func (c Checkout) allFiles(ctx context.Context) (names []string, _ error) {
	list, err := git.Runner{Dir: c.Dir}.Run(ctx, "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", "*"+FileName)
	if err == nil && list != "" { // an enclosing repository may ignore the whole workspace
		return slices.DeleteFunc(git.SplitNul(list), func(name string) bool { return path.Base(name) != FileName }), nil
	}
	err = fs.WalkDir(os.DirFS(c.Dir), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", ".terraform", ".terragrunt-cache"}, entry.Name()):
			return fs.SkipDir
		case path.Base(name) == FileName:
			names = append(names, name)
		}
		return nil
	})
	return names, err
}
