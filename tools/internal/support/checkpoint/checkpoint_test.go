package checkpoint

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
)

const testSize = 128

// countingReader counts the bytes that are read.
type countingReader struct {
	io.ReaderAt
	count atomic.Int64
}

func (r *countingReader) ReadAt(buffer []byte, offset int64) (int, error) {
	n, err := r.ReaderAt.ReadAt(buffer, offset)
	r.count.Add(int64(n))
	return n, err
}

// wantSum checks the hash of content, and returns its checkpoints and the number of bytes that were read.
func wantSum(t *testing.T, content []byte, earlier List) (current List, read int) {
	t.Helper()
	reader := &countingReader{ReaderAt: bytes.NewReader(content)}
	sum, current, err := segments{content: reader, length: int64(len(content)), size: testSize}.sum(t.Context(), earlier)
	if want := sha256.Sum256(content); err != nil || !bytes.Equal(sum, want[:]) {
		t.Fatalf("%d bytes: got %x, %v; want %x", len(content), sum, err, want)
	}
	return current, int(reader.count.Load())
}

func randomBytes(random *rand.Rand, length int) []byte {
	content := make([]byte, length)
	for i := range content {
		content[i] = byte(random.Uint32())
	}
	return content
}

func TestEachByteIsReadOnce(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for _, length := range []int{0, 1, testSize - 1, testSize, testSize + 1, 5 * testSize, 5*testSize + 7} {
		content := randomBytes(random, length)
		checkpoints, first := wantSum(t, content, nil)
		if _, second := wantSum(t, content, checkpoints); first != length || second != length {
			t.Errorf("%d bytes: read %d, and %d with checkpoints", length, first, second)
		}
	}
}

func TestCheckpointsNeverChangeTheHash(t *testing.T) {
	random := rand.New(rand.NewPCG(2, 2))
	for range 500 {
		content := randomBytes(random, 1+random.IntN(8*testSize))
		checkpoints, _ := wantSum(t, content, nil)

		changed := slices.Clone(content)
		changed[random.IntN(len(changed))]++
		wantSum(t, changed, checkpoints)
		wantSum(t, content[:random.IntN(len(content))], checkpoints)
		wantSum(t, slices.Concat(content, changed), checkpoints)

		i := random.IntN(len(checkpoints))
		wantSum(t, content, checkpoints[i:])
		checkpoints[i][random.IntN(len(checkpoints[i]))]++
		wantSum(t, content, checkpoints)
		checkpoints[i] = nil
		wantSum(t, content, checkpoints)
	}
}

func TestFile(t *testing.T) {
	content := bytes.Repeat([]byte("provider"), segmentSize/4+1)
	path := filepath.Join(t.TempDir(), "binary")
	if _, _, err := SHA256(t.Context(), path, nil); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
	if _, _, err := SHA256(t.Context(), t.TempDir(), nil); err == nil {
		t.Error("a directory has a hash")
	}
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	sum, checkpoints, err := SHA256(t.Context(), path, nil)
	if want := sha256.Sum256(content); err != nil || !bytes.Equal(sum, want[:]) || len(checkpoints) != 3 {
		t.Errorf("got %x, %d checkpoints, %v; want %x and 3", sum, len(checkpoints), err, want)
	}
	var copied bytes.Buffer
	again, same, err := Copy(t.Context(), &copied, path)
	if err != nil || !bytes.Equal(again, sum) || !slices.EqualFunc(same, checkpoints, bytes.Equal) || !bytes.Equal(copied.Bytes(), content) {
		t.Errorf("a copy has %d bytes, %x and %d checkpoints, %v", copied.Len(), again, len(same), err)
	}
}
