package lockfile

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// Bazel overwrites the lockfile in place, so a full disk cuts it off. What is lost was in the file before that command: in Git's index, or
// in what lock or sync has written since.

// CutOffSuffix names the file to which tools/installer/short_command.sh has moved such a lockfile, so that Bazel can start.
const CutOffSuffix = ".cut-off"

// IsRepairInterrupted reports whether tflock has moved a lockfile aside, and nothing has written it since. The script asks likewise.
func IsRepairInterrupted(path string) bool {
	aside, err := os.Stat(path + CutOffSuffix)
	if err != nil {
		return false
	}
	present, err := os.Stat(path)
	return err != nil || !present.ModTime().After(aside.ModTime())
}

// spareFile, in the output base, has the result of indexEntry, a NUL, and the lockfile as lock or sync has last left it.
const spareFile = "tfmirror_spare_lockfile"

// KeepSpare copies the lockfile. Nothing else has a signer or a checksum that is locked, but not staged yet.
func (s *Server) KeepSpare(ctx context.Context) {
	_, _ = fsutil.Update(filepath.Join(s.outputBase, spareFile), []byte(indexEntry(ctx, s.lockfile)+"\x00"+fsutil.Load(s.lockfile)))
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

// Repair writes the lockfile from the one that tflock has moved aside, if there is one. executable is that of the lock target.
func Repair(ctx context.Context, executable, path string) (isRepaired bool, err error) {
	cutOff, err := os.ReadFile(path + CutOffSuffix)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	wholeLines := cutOff[:bytes.LastIndexByte(cutOff, '\n')+1] // half a number would be valid
	if text := complete(wholeLines, lastWholeFile(ctx, executable, path), fileDepth); text != "" {
		_, err = fsutil.Update(path, []byte(text+"\n"))
	} else {
		err = os.RemoveAll(path) // it has never had any content, and Bazel writes a new one
	}
	if err != nil {
		return false, err
	}
	return true, os.Remove(path + CutOffSuffix)
}

// lastWholeFile returns the spare copy, unless the user has staged or restored the lockfile since, or has switched to another one. It skips
// an invalid file, because `git add` also takes one that is cut off.
func lastWholeFile(ctx context.Context, executable, path string) value {
	if s := FindServer(executable, path); s != nil {
		spare, isCurrent := strings.CutPrefix(fsutil.Load(filepath.Join(s.outputBase, spareFile)), indexEntry(ctx, path)+"\x00")
		if file := valueOf([]byte(spare)); isCurrent && file.text != "" {
			return file
		}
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
