package buildtree

import (
	"bytes"
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"
	"github.com/rogpeppe/go-internal/diff"
)

// Change is a BUILD file that is out of date.
type Change struct {
	Path     string
	Old, New []byte
}

// Diff returns the change in unified format.
func (c Change) Diff() string {
	_, text, _ := strings.Cut(string(diff.Diff(c.Path, c.Old, c.Path, c.New)), "\n")
	return text
}

// WithOldNewlines returns the change with CRLF if the old file has it.
func (c Change) WithOldNewlines() Change {
	if bytes.Contains(c.Old, []byte("\r\n")) {
		c.New = bytes.ReplaceAll(bytes.ReplaceAll(c.New, []byte("\r\n"), []byte("\n")), []byte("\n"), []byte("\r\n"))
	}
	return c
}

// IsEdit reports whether the change does more than format the file.
func (c Change) IsEdit() bool {
	if bytes.Equal(c.Old, c.New) {
		return false
	}
	old, err := rule.LoadData(c.Path, "", c.Old)
	return err != nil || !bytes.Equal(Format(old, old.File.Stmt), c.New)
}

// Format returns the text of a file, with the comments that adjoined those of its former statements which are gone. They may be
// directives, whose order matters. No edit may follow: formatting moves and joins loads, and Gazelle finds a statement by its index.
func Format(f *rule.File, former []build.Expr) []byte {
	former = slices.Clone(former)
	f.Sync()
	f.File.Stmt = slices.DeleteFunc(f.File.Stmt, func(statement build.Expr) bool { return isLeftByGazelle(statement, former) })
	build.Rewrite(f.File)
	next := 0
	for _, statement := range former {
		if i := slices.Index(f.File.Stmt, statement); i >= 0 {
			next = max(next, i+1)
		} else if comments := slices.Concat(statement.Comment().Before, statement.Comment().After); len(comments) > 0 {
			f.File.Stmt = slices.Insert(f.File.Stmt, next, build.Expr(&build.CommentBlock{After: comments}))
			next++
		}
	}
	return build.FormatWithoutRewriting(f.File)
}

// isLeftByGazelle reports whether a statement is the block in which Gazelle keeps the `# gazelle:` comments of a deleted statement.
// Format restores all comments of that statement, so the block would repeat them.
func isLeftByGazelle(statement build.Expr, former []build.Expr) bool {
	block, isBlock := statement.(*build.CommentBlock)
	if !isBlock || len(block.After) == 0 || slices.Contains(former, statement) {
		return false
	}
	return slices.ContainsFunc(former, func(old build.Expr) bool {
		return slices.Contains(slices.Concat(old.Comment().Before, old.Comment().After), block.After[0])
	})
}
