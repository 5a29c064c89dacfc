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
	if err != nil || declinesTextMerge(file.text) {
		return nil, err
	}
	if strings.LastIndex(file.text, textMerge) > strings.LastIndex(file.text, bazelMergeDriver) {
		return nil, nil // .git/info/attributes names the driver, and no line here overrides that
	}
	file.addParagraph("# " + textMergeReason + "\n# To use that driver anyway, comment out the next line.")
	file.add(textMerge) // also if a later line has overridden an earlier copy
	file.changed("added %s", textMerge)
	return []output{{name: file.name, content: []byte(file.bom + file.text), changes: append(file.changes, textMergeReason)}}, nil
}

func declinesTextMerge(attributes string) bool {
	for line := range strings.Lines(attributes) {
		if line = strings.Join(strings.Fields(line), " "); strings.HasPrefix(line, "#") && strings.Contains(line, textMerge) {
			return true
		}
	}
	return false
}
