package fetch

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"testing"
	"testing/iotest"
	"testing/synctest"
)

func endlessBytes() io.Reader { return rand.NewChaCha8([32]byte{}) }

func TestCopyAheadGivesEachWriterAllBytes(t *testing.T) {
	for _, size := range []int64{0, 1, chunkSize, chunkSize + 1, (chunksAhead + 2) * chunkSize} {
		var read, first, second bytes.Buffer
		err := copyAhead(io.TeeReader(io.LimitReader(endlessBytes(), size), &read), &first, &second)
		if err != nil || int64(read.Len()) != size || !bytes.Equal(first.Bytes(), read.Bytes()) || !bytes.Equal(second.Bytes(), read.Bytes()) {
			t.Errorf("of %d bytes, the writers got %d and %d, or other bytes: %v", size, first.Len(), second.Len(), err)
		}
	}
}

// lateWriter reads each chunk only after the reader has gone as far ahead as it can.
type lateWriter struct{ io.Writer }

func (w lateWriter) Write(chunk []byte) (int, error) {
	synctest.Wait()
	return w.Writer.Write(chunk)
}

func TestCopyAheadReusesNoChunkThatAWriterHas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var read, written bytes.Buffer
		in := io.TeeReader(io.LimitReader(endlessBytes(), (chunksAhead+4)*chunkSize), &read)
		if err := copyAhead(in, io.Discard, lateWriter{&written}); err != nil || !bytes.Equal(written.Bytes(), read.Bytes()) {
			t.Errorf("of %d bytes, the slow writer got %d, or other bytes: %v", read.Len(), written.Len(), err)
		}
	})
}

func TestCopyAheadReturnsAReadError(t *testing.T) {
	for _, size := range []int64{0, 1, chunkSize} {
		in := io.MultiReader(io.LimitReader(endlessBytes(), size), iotest.ErrReader(io.ErrUnexpectedEOF))
		if err := copyAhead(iotest.DataErrReader(in), io.Discard); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("after %d bytes: got %v, want %v", size, err, io.ErrUnexpectedEOF)
		}
	}
}

func TestCopyAheadStopsAtAWriteError(t *testing.T) {
	reader, broken := io.Pipe()
	reader.Close()
	if err := copyAhead(endlessBytes(), io.Discard, broken); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("got %v, want %v", err, io.ErrClosedPipe)
	}
}
