package tfcli

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
)

var errPlanLayout = errors.New("the plan file has an unexpected end, or is too large")

// AddToPlan adds a JSON member to a plan file, so that it reaches any machine that applies the plan. The member is never encrypted.
//
// It appends to the file. A plan has secrets, and a kill would leave a temporary copy where Git or a configuration's fileset finds it.
func AddToPlan(plan, name string, value any) (err error) {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	extend := extendArchive
	if IsEncryptedPlan(plan) {
		extend = extendObject
	}
	f, err := os.OpenFile(plan, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	e, err := extend(f, name, text)
	if err != nil {
		return fmt.Errorf("%s: %w", plan, err)
	}
	return e.writeTo(f)
}

// extension is a change to the end of a file. The tool can read the file after each of the writes.
type extension struct {
	writes []write
	oldEnd write // restores the file's last bytes
}

type write struct {
	offset int64
	data   []byte
}

func (w write) end() int64 { return w.offset + int64(len(w.data)) }

// writeTo restores the file if a write fails, as on a full disk.
func (e extension) writeTo(f *os.File) error {
	for _, w := range e.writes {
		if _, err := f.WriteAt(w.data, w.offset); err != nil {
			errTruncate := f.Truncate(e.oldEnd.end())
			_, errRestore := f.WriteAt(e.oldEnd.data, e.oldEnd.offset)
			return errors.Join(err, errTruncate, errRestore)
		}
	}
	return nil
}

// extendObject inserts a member before the closing brace of a JSON object.
func extendObject(f *os.File, name string, text []byte) (extension, error) {
	const maxTrailingSpace = 16
	tail, offset, err := readTail(f, maxTrailingSpace)
	if err != nil {
		return extension{}, err
	}
	brace := bytes.LastIndexByte(tail, '}')
	if brace < 0 || len(memberKey(name))+len(text)+maxTrailingSpace > maxAddedBytes {
		return extension{}, errPlanLayout
	}
	oldEnd := write{offset + int64(brace), tail[brace:]}
	return extension{[]write{{oldEnd.offset, slices.Concat([]byte(","+memberKey(name)), text, oldEnd.data)}}, oldEnd}, nil
}

// zipEnd is the last record of a zip archive. It locates the directory, which lists the members.
type zipEnd struct {
	Signature, Disks               uint32
	MembersOnDisk, Members         uint16
	DirectorySize, DirectoryOffset uint32
	CommentSize                    uint16
}

const zipEndSize = 22

// parseZipEnd reads the record at an offset. It fails for the format zip64, which has further records after the directory.
func parseZipEnd(record write) (end zipEnd, err error) {
	_, err = binary.Decode(record.data, binary.LittleEndian, &end)
	if err != nil || !bytes.HasPrefix(record.data, []byte("PK\x05\x06")) ||
		int64(end.DirectoryOffset)+int64(end.DirectorySize) != record.offset {
		return end, errPlanLayout
	}
	return end, nil
}

// extendArchive appends a member to a zip archive, and a new directory with all members. Package zip can only write a whole archive.
func extendArchive(f *os.File, name string, text []byte) (e extension, err error) {
	if e.oldEnd.data, e.oldEnd.offset, err = readTail(f, zipEndSize); err != nil {
		return e, err
	}
	old, err := parseZipEnd(e.oldEnd)
	if err != nil {
		return e, err
	}
	oldDirectory := make([]byte, old.DirectorySize)
	if _, err := f.ReadAt(oldDirectory, int64(old.DirectoryOffset)); err != nil {
		return e, err
	}

	size := e.oldEnd.end()
	added, err := archiveAt(size, name, text)
	if err != nil {
		return e, err
	}
	endAt := len(added) - zipEndSize
	end, err := parseZipEnd(write{size + int64(endAt), added[endAt:]})
	if err != nil || old.Members >= math.MaxUint16-1 {
		return e, errPlanLayout
	}
	directoryAt := endAt - int(end.DirectorySize)
	end.Members, end.MembersOnDisk = old.Members+1, old.Members+1
	end.DirectorySize += old.DirectorySize
	tail, err := binary.Append(slices.Concat(added[:directoryAt], oldDirectory, added[directoryAt:endAt]), binary.LittleEndian, end)

	// A kill can cut the long write short. So the old record first becomes the file's new end, which that write replaces last.
	e.writes = []write{{size + int64(len(tail)-zipEndSize), e.oldEnd.data}, {size, tail}}
	return e, err
}

// archiveAt returns an archive with one member, which is valid at an offset in a file.
func archiveAt(offset int64, name string, text []byte) ([]byte, error) {
	var data bytes.Buffer
	archive := zip.NewWriter(&data)
	archive.SetOffset(offset)
	member, err := archive.Create(name)
	if err != nil {
		return nil, err
	}
	if _, err := member.Write(text); err != nil {
		return nil, err
	}
	err = archive.Close()
	return data.Bytes(), err
}
