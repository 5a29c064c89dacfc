package client

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"os"

	"rules_tf_mirror/tools/internal/support/printable"
)

// File is a package on disk. It belongs to the caller.
type File struct {
	Path   string
	Bytes  int64
	SHA256 string // lower-case hex
}

// Progress is told how a download goes on. It is called often. total is -1 if it is not known.
type Progress = func(received, total int64)

// Download streams a file into dir. want is that of Save. The error is an *Error, a *HashError, the cause of ctx's end,
// or one of the local disk.
func (c *Client) Download(ctx context.Context, r Request, dir, want string, progress Progress) (file *File, err error) {
	err = c.do(ctx, &task{Request: r, streams: true, read: func(a *answer) error {
		defer a.Body.Close()
		// 206 to a request without a range is odd, but terraform takes it, and the hash decides.
		if a.StatusCode != http.StatusOK && a.StatusCode != http.StatusPartialContent {
			return c.refusal(a)
		}
		content := bufio.NewReaderSize(a.Body, 64<<10)
		if begin, _ := content.Peek(16); IsPage(begin) {
			return a.failure(errPage)
		}
		file, err = Save(content, a.ContentLength, printable.ShownURL(a.url), dir, want, progress)
		return err
	}})
	return file, err
}

// Save writes content to a new file in dir and hashes it on the way. from names its source in errors. want is the
// SHA-256 that it must have, empty to take any. After an error there is no file.
func Save(content io.Reader, total int64, from, dir, want string, progress Progress) (file *File, err error) {
	out, err := os.CreateTemp(dir, "package-*.zip")
	if err != nil {
		return nil, err
	}
	defer func() {
		if err = errors.Join(err, out.Close()); err != nil {
			file, err = nil, errors.Join(err, os.Remove(out.Name()))
		}
	}()
	hash := sha256.New()
	counted := &counter{total: total, progress: progress}
	if _, err := io.Copy(io.MultiWriter(out, hash, counted), content); err != nil {
		return nil, err
	}
	got := hex.EncodeToString(hash.Sum(nil))
	if want != "" && got != want {
		return nil, &HashError{From: from, Want: want, Got: got, Bytes: counted.received}
	}
	return &File{Path: out.Name(), Bytes: counted.received, SHA256: got}, nil
}

// IsPage reports whether a document is HTML or XML. That is what many proxies and logins answer with, as if all was well.
func IsPage(document []byte) bool { return bytes.HasPrefix(bytes.TrimSpace(document), []byte("<")) }

// counter tells how many bytes were written to it.
type counter struct {
	received, total int64
	progress        Progress
}

// Write counts.
func (c *counter) Write(p []byte) (int, error) {
	c.received += int64(len(p))
	c.progress(c.received, c.total)
	return len(p), nil
}
