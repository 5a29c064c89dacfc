package lockfile

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// Bazel overwrites the lockfile in place, so a full disk cuts it off. What is lost was in the file before that command: in Git's index, or
// in what lock or sync has written since.

// isCutOff reports whether a lockfile is empty, or lacks the line that closes its first one. short_command.sh refuses such a file.
func isCutOff(text []byte) bool {
	first, _, _ := bytes.Cut(text, []byte("\n"))
	return len(text) == 0 || string(bytes.TrimSpace(first)) == "{" && !bytes.Contains(text, []byte("\n}"))
}

// spareFile, among the notes about a checkout, has the result of indexEntry, a NUL, and the lockfile as lock or sync has last left it.
const spareFile = "spare_lockfile"

// KeepSpare copies the lockfile. Nothing else has a signer or a checksum that is locked, but not staged yet.
func KeepSpare(ctx context.Context, path string) {
	if spare := noteAbout(path, spareFile); spare != "" && os.MkdirAll(filepath.Dir(spare), 0o755) == nil {
		_, _ = fsutil.Update(spare, []byte(indexEntry(ctx, path)+"\x00"+fsutil.Load(path)))
	}
}

// indexEntry returns a text that changes whenever Git writes or stages a file, because it includes the time stamps in the index.
func indexEntry(ctx context.Context, path string) string {
	repo, name, _ := git.Find(path)
	if repo == nil {
		return ""
	}
	entry, _ := repo.WorkTree(repo.Dir).Run(ctx, "ls-files", "--stage", "--debug", "--", ":(literal)"+name)
	return entry
}

// repair returns the whole text of the lockfile at path, which is cut off. That is nil if the file has never had any content.
func repair(ctx context.Context, path string, cutOff []byte) []byte {
	wholeLines := cutOff[:bytes.LastIndexByte(cutOff, '\n')+1] // half a number would be valid
	if text := complete(wholeLines, lastWholeFile(ctx, path), fileDepth); text != "" {
		return []byte(text + "\n")
	}
	return nil
}

// lastWholeFile returns the spare copy, unless the user has staged or restored the lockfile since, or has switched to another one. It skips
// an invalid file, because `git add` also takes one that is cut off.
func lastWholeFile(ctx context.Context, path string) value {
	spare, isCurrent := strings.CutPrefix(fsutil.Load(noteAbout(path, spareFile)), indexEntry(ctx, path)+"\x00")
	if file := valueOf([]byte(spare)); isCurrent && file.text != "" {
		return file
	}
	for _, source := range []string{":0", ":2", "HEAD"} {
		if file := valueOf(textIn(ctx, path, source)); file.text != "" {
			return file
		}
	}
	return value{}
}

// cutObject is the beginning of an object.
type cutObject struct {
	whole map[string]string // the members before the cut; nil if the text begins no object
	name  string            // of the member in which the cut lies
	rest  []byte            // the beginning of that member's value
}

func readCutObject(beginning []byte) (object cutObject) {
	decoder := json.NewDecoder(bytes.NewReader(beginning))
	if token, _ := decoder.Token(); token != json.Delim('{') {
		return object
	}
	object.whole = map[string]string{}
	for {
		token, _ := decoder.Token()
		name, isName := token.(string)
		if !isName {
			return object
		}
		rest := bytes.TrimLeft(beginning[decoder.InputOffset():], ": ")
		var whole json.RawMessage
		if decoder.Decode(&whole) != nil {
			return cutObject{object.whole, name, rest}
		}
		object.whole[name] = strings.ReplaceAll(string(whole), "\r", "")
	}
}

// complete takes the beginning of an object, and adds the members that only its former value has. Half an entry is of no use.
func complete(beginning []byte, former value, depth int) string {
	object := readCutObject(beginning)
	if object.whole == nil || depth == entryDepth {
		return former.text
	}
	members := former.texts()
	if format := object.whole[formatMember]; depth == fileDepth && format != "" && format != members[formatMember] {
		members[extensionsMember] = "{}" // the Bazel that has written the beginning cannot read the results of another format
		delete(former.members, extensionsMember)
	}
	maps.Copy(members, object.whole)
	if object.name != "" {
		members[object.name] = complete(object.rest, former.members[object.name], depth+1)
	}
	if depth == fileDepth && object.whole[factsMember] == "" && members[extensionsMember] != "" {
		members[extensionsMember] = withFormerResults(members[extensionsMember], object, former)
	}
	return formatObject(members, depth)
}

// withFormerResults restores the result of each extension whose facts lie behind the cut. The new result may contradict the former facts,
// and Bazel would take it for up to date.
func withFormerResults(section string, file cutObject, former value) string {
	var facts cutObject
	if file.name == factsMember {
		facts = readCutObject(file.rest)
	}
	results := map[string]string{}
	maps.Copy(results, readCutObject([]byte(section)).whole)
	for name := range former.members[factsMember].members {
		if facts.whole[name] == "" {
			results[name] = former.members[extensionsMember].members[name].text
		}
	}
	return formatObject(results, sectionDepth)
}
