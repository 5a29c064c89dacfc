// Package checkpoint hashes a large file again on all processors.
//
// SHA-256 is sequential: each segment of a file starts from the state that the previous one leaves. With the states of an earlier
// pass, all segments can be hashed at once. A result counts only if its segment started from the true state, so checkpoints need
// no trust: every byte is read, and wrong ones cost only time.
package checkpoint

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding"
	"io"
	"os"
	"runtime"

	"golang.org/x/sync/errgroup"
)

// List has the state of SHA-256 before each segment of a file.
type List [][]byte

const segmentSize = 16 << 20

// SHA256 returns the SHA-256 of a file and its checkpoints. earlier may be any list.
func SHA256(ctx context.Context, path string, earlier List) (sum []byte, current List, err error) {
	return hashFile(ctx, path, earlier, nil)
}

// Copy is SHA256 without earlier checkpoints. It also writes the file's content to out.
func Copy(ctx context.Context, out io.Writer, path string) (sum []byte, current List, err error) {
	return hashFile(ctx, path, nil, out)
}

func hashFile(ctx context.Context, path string, earlier List, out io.Writer) (sum []byte, current List, err error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, nil, err
	}
	return segments{content: file, length: info.Size(), size: segmentSize, out: out}.sum(ctx, earlier)
}

// segments divides content into parts of one size. The last one is shorter, and may be empty.
type segments struct {
	content      io.ReaderAt
	length, size int64
	out          io.Writer // optional; gets the content, in order only if there are no earlier checkpoints
}

func (s segments) count() int { return int(s.length/s.size) + 1 }

func (s segments) sum(ctx context.Context, earlier List) (sum []byte, current List, err error) {
	ends := s.advanceAll(ctx, earlier)
	state, err := sha256.New().(encoding.BinaryMarshaler).MarshalBinary()
	if err != nil {
		return nil, nil, err
	}
	for i := range s.count() {
		current = append(current, state)
		isDone := ends[i] != nil && bytes.Equal(earlier[i], state)
		if isDone {
			state = ends[i]
		} else if state, err = s.advance(ctx, i, state); err != nil {
			return nil, nil, err
		}
	}
	h := sha256.New()
	err = h.(encoding.BinaryUnmarshaler).UnmarshalBinary(state)
	return h.Sum(nil), current, err
}

// advanceAll returns the state after each segment. It is nil where the start is missing or invalid, or reading fails.
func (s segments) advanceAll(ctx context.Context, starts List) List {
	ends := make(List, s.count())
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i := range min(len(starts), len(ends)) {
		group.Go(func() (err error) {
			ends[i], err = s.advance(ctx, i, starts[i])
			return err
		})
	}
	_ = group.Wait() // sum hashes those segments again
	return ends
}

// advance returns the state after a segment.
func (s segments) advance(ctx context.Context, i int, state []byte) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	h := sha256.New()
	if err := h.(encoding.BinaryUnmarshaler).UnmarshalBinary(state); err != nil {
		return nil, err
	}
	var segment io.Reader = io.NewSectionReader(s.content, int64(i)*s.size, s.size)
	if s.out != nil {
		segment = io.TeeReader(segment, s.out)
	}
	if _, err := io.Copy(h, segment); err != nil {
		return nil, err
	}
	return h.(encoding.BinaryMarshaler).MarshalBinary()
}
