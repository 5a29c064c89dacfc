package pack

import (
	"io"

	"github.com/klauspost/compress/flate"
	"github.com/klauspost/compress/gzip"
)

// People publish the checksums of archives. So the encoder is the one that go.mod pins: that of the standard library changes with Go.
// Its module writes other bytes from v1.20.4 on. That also keeps the helper from v1.21.0, which inflates providers twice as fast.
const level = 6

// blockSize is less than the encoder's own, so that it flushes after every block. It then never decides whether to reuse a Huffman table,
// which it does in floating-point arithmetic that arm64 and amd64 round differently.
const blockSize = 60_000

type encoder interface {
	io.WriteCloser
	Flush() error
}

// blockWriter flushes an encoder after every blockSize bytes.
type blockWriter struct {
	encoder
	filled int // bytes of the current block
}

func newDeflateWriter(w io.Writer) (io.WriteCloser, error) {
	e, err := flate.NewWriter(w, level)
	return &blockWriter{encoder: e}, err
}

func newGzipWriter(w io.Writer) (io.WriteCloser, error) {
	e, err := gzip.NewWriterLevel(w, level)
	return &blockWriter{encoder: e}, err
}

func (w *blockWriter) Write(data []byte) (written int, err error) {
	for written < len(data) {
		n, err := w.encoder.Write(data[written:min(len(data), written+blockSize-w.filled)])
		written += n
		if err != nil {
			return written, err
		}
		if w.filled = (w.filled + n) % blockSize; w.filled == 0 {
			if err := w.Flush(); err != nil {
				return written, err
			}
		}
	}
	return written, nil
}
