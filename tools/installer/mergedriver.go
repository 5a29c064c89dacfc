package main

import (
	"context"
	"os"
	"os/exec"
	"strings"
)

const (
	bazelMergeDriver = "bazel-lockfile-merge" // as Bazel's manual names it
	textMerge        = "/MODULE.bazel.lock merge=text"
	textMergeReason  = "Bazel's merge driver lets the last side win, so a merge or rebase could undo an upgrade of a provider or module."
)

// overrideMergeDriver returns .gitattributes with a line that turns Bazel's merge driver off, or nothing if no such line is needed. It asks
// Git, because a pattern or a file above the workspace can name the driver. A line that the team has commented out stays so.
func overrideMergeDriver(ctx context.Context, dir string) ([]output, error) {
	if _, err := exec.LookPath("git"); err != nil {
		return nil, nil
	}
	attribute, err := askGit(ctx, dir, "-c", "core.attributesFile="+os.DevNull, "check-attr", "merge", "MODULE.bazel.lock")
	if err != nil || !strings.Contains(attribute, bazelMergeDriver) {
		return nil, err
	}
	file, err := readDocument(dir, ".gitattributes")
	if err != nil || strings.Contains(strings.Join(strings.Fields(file.text), " "), textMerge) {
		return nil, err
	}
	file.addParagraph("# " + textMergeReason + "\n# To use that driver anyway, comment out the next line.")
	file.ensureLine(textMerge)
	return []output{{name: file.name, content: []byte(file.bom + file.text), changes: append(file.changes, textMergeReason)}}, nil
}
