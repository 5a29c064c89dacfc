package store

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"hash"
	"io"
	"os"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/fetch"
)

// tailSize is enough for the table of contents of a zip with thousands of entries.
const tailSize = 256 << 10

var errOutOfOrder = errors.New("the archive cannot be read in one pass")

// extractOnce unpacks an ordinary zip into dir while it verifies it, which saves a copy, and returns the hash of its files. After an error,
// dir may have unverified files, which the caller must delete.
func extractOnce(ctx context.Context, program string, archive candidate, dir string) (provider.Hash, error) {
	file, err := os.Open(archive.path)
	if err != nil {
		return provider.Hash{}, err
	}
	defer file.Close()
	content, err := newOnePass(ctx, file)
	if err != nil {
		return provider.Hash{}, err
	}
	hash, err := fetch.ExtractUnverified(program, content, content.size, dir)
	if err != nil {
		return provider.Hash{}, err
	}
	return hash, content.verify(archive.sha256)
}

// onePass reads each byte of a file once, and hashes it. Another job may write to the file at any moment, so bytes that were read a second
// time could differ from the verified ones. Reads must go forward, except in the tail, where a zip has its table of contents.
type onePass struct {
	ctx      context.Context
	size     int64
	tail     []byte    // read at the start
	unread   io.Reader // the file up to the tail, and then the tail. It feeds sum
	position int64     // of unread
	sum      hash.Hash
}

// newOnePass reads the last 256 KiB of file into memory, and returns a reader that has not hashed anything yet.
func newOnePass(ctx context.Context, file *os.File) (*onePass, error) {
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	p := &onePass{ctx: ctx, size: info.Size(), tail: make([]byte, min(info.Size(), tailSize)), sum: sha256.New()}
	p.unread = io.TeeReader(io.MultiReader(io.NewSectionReader(file, 0, p.tailStart()), bytes.NewReader(p.tail)), p.sum)
	_, err = file.ReadAt(p.tail, p.tailStart())
	return p, err
}

func (p *onePass) tailStart() int64 { return p.size - int64(len(p.tail)) }

// ReadAt serves an offset in the tail from memory. Before the tail, it reads forward and hashes every byte up to the end of buffer, and
// returns errOutOfOrder for an offset that it has passed. It is not safe for parallel calls. After the context has ended, it returns only
// its cause.
func (p *onePass) ReadAt(buffer []byte, offset int64) (int, error) {
	switch {
	case p.ctx.Err() != nil:
		return 0, context.Cause(p.ctx)
	case offset >= p.tailStart():
		return bytes.NewReader(p.tail).ReadAt(buffer, offset-p.tailStart())
	case offset < p.position:
		return 0, errOutOfOrder
	}
	skipped, err := io.CopyN(io.Discard, p.unread, offset-p.position)
	p.position += skipped
	if err != nil {
		return 0, err
	}
	n, err := io.ReadFull(p.unread, buffer)
	p.position += int64(n)
	return n, err
}

// verify hashes the rest of the file, and returns ErrMismatch unless the whole has the checksum sha256. If it succeeds, every read has
// returned the bytes of the archive with that checksum.
func (p *onePass) verify(sha256 string) error {
	rest, err := io.Copy(io.Discard, p.unread)
	if err != nil {
		return err
	}
	if p.position+rest != p.size || hex.EncodeToString(p.sum.Sum(nil)) != sha256 { // a file that has shrunk would misplace the tail
		return ErrMismatch
	}
	return nil
}
