package tfcli

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"io"
	"io/fs"
	"os"
	"strconv"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// A plan file is a zip archive, or a JSON object if OpenTofu has encrypted it. The tools ignore a member that they do not know in both.
// A plan can have hundreds of megabytes, so these functions read only the member that they need. They open no pipe, which only the tool
// may read.

// maxAddedBytes is how far from the end of an encrypted plan an added member may begin.
const maxAddedBytes = 8 << 20

// IsReadablePlan reports whether a file is a plan that is not encrypted.
func IsReadablePlan(file string) bool {
	archive, err := openPlan(file)
	if err != nil {
		return false
	}
	defer archive.Close()
	return findMember(archive, "tfplan") != nil
}

// envelopeHeader is wider than encryptedPlanHeader, because encrypted_metadata_alias can give the key providers any names.
var envelopeHeader = lazyregexp.New(`^\{\s*"meta":`)

// IsEncryptedPlan reports whether a file that is known to be a plan is encrypted.
func IsEncryptedPlan(file string) bool {
	return fsutil.IsRegular(fsutil.RealPath(file)) && envelopeHeader.Match(readHead(file))
}

// PlanLock returns the dependency lock file of a plan. It is empty for an encrypted plan, and for any other file.
func PlanLock(file string) []byte { return readMember(file, lockMember) }

// ReadFromPlan decodes a JSON member of a plan file, and reports whether there is one. Of an encrypted plan, it finds only the members
// that AddToPlan has added.
func ReadFromPlan(plan, name string, value any) bool {
	if !IsEncryptedPlan(plan) {
		return json.Unmarshal(readMember(plan, name), value) == nil
	}
	f, err := os.Open(plan)
	if err != nil {
		return false
	}
	defer f.Close()
	tail, _, err := readTail(f, maxAddedBytes)
	key := []byte(memberKey(name)) // the ciphertext has no quotes
	at := bytes.LastIndex(tail, key)
	return err == nil && at >= 0 && json.NewDecoder(bytes.NewReader(tail[at+len(key):])).Decode(value) == nil
}

func memberKey(name string) string { return strconv.Quote(name) + ":" }

// readTail returns the last bytes of a file, and their offset.
func readTail(f *os.File, limit int64) (tail []byte, offset int64, err error) {
	info, err := f.Stat()
	if err != nil {
		return nil, 0, err
	}
	tail = make([]byte, min(limit, info.Size()))
	offset = info.Size() - int64(len(tail))
	_, err = f.ReadAt(tail, offset)
	return tail, offset, err
}

func openPlan(file string) (*zip.ReadCloser, error) {
	if !fsutil.IsRegular(fsutil.RealPath(file)) {
		return nil, fs.ErrNotExist
	}
	return zip.OpenReader(file)
}

// findMember returns the last member with a name, since AddToPlan removes none. It is nil if there is none.
func findMember(archive *zip.ReadCloser, name string) (found *zip.File) {
	for _, member := range archive.File {
		if member.Name == name {
			found = member
		}
	}
	return found
}

// withMember calls a function with the content of a member of a plan that is not encrypted.
func withMember(file, name string, use func(io.Reader) error) error {
	archive, err := openPlan(file)
	if err != nil {
		return err
	}
	defer archive.Close()
	member := findMember(archive, name)
	if member == nil {
		return fs.ErrNotExist
	}
	content, err := member.Open()
	if err != nil {
		return err
	}
	defer content.Close()
	return use(content)
}

// readMember returns nil for a member that is missing or damaged.
func readMember(file, name string) (text []byte) {
	err := withMember(file, name, func(content io.Reader) (err error) {
		text, err = io.ReadAll(content)
		return err
	})
	if err != nil {
		return nil
	}
	return text
}
