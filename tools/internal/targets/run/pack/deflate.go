package pack

import (
	"encoding/binary"
	"hash/crc32"
	"io"

	"github.com/klauspost/compress/frozen/flate"
)

// level decides the checksums of archives, as the encoder does. go.mod explains why that is frozen.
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
	if _, err := io.WriteString(w, gzipHeader); err != nil {
		return nil, err
	}
	body, err := newDeflateWriter(w)
	return &gzipWriter{out: w, body: body}, err
}

// gzipHeader is what package gzip of the frozen release writes: no name, its encoding of the zero time, and an unknown system.
const gzipHeader = "\x1f\x8b\x08\x00\x00\x09\x6e\x88\x00\xff"

// gzipWriter frames the frozen encoder's output. Package gzip would import the current encoder.
type gzipWriter struct {
	out       io.Writer
	body      io.WriteCloser
	crc, size uint32
}

func (w *gzipWriter) Write(data []byte) (int, error) {
	w.crc = crc32.Update(w.crc, crc32.IEEETable, data)
	w.size += uint32(len(data))
	return w.body.Write(data)
}

func (w *gzipWriter) Close() error {
	if err := w.body.Close(); err != nil {
		return err
	}
	return binary.Write(w.out, binary.LittleEndian, [2]uint32{w.crc, w.size})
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
