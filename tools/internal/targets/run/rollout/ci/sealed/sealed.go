// Package sealed writes and reads tar archives that are encrypted with a passphrase. The format is OpenPGP's, so
// `gpg --decrypt FILE | tar x` opens them too.
package sealed

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// ErrUnreadable says that an archive cannot be decrypted. The format does not always tell the two causes apart.
var ErrUnreadable = errors.New("the key is not the one that encrypted it, or the file is damaged")

// Write archives files, which are named relative to a directory.
func Write(w io.Writer, key, dir string, names []string) error {
	return WriteFrom(w, key, names, func(name string) ([]byte, error) { return os.ReadFile(filepath.Join(dir, name)) })
}

// WriteFrom is Write for files that need not be on a disk.
func WriteFrom(w io.Writer, key string, names []string, read func(name string) ([]byte, error)) error {
	config := &packet.Config{DefaultCipher: packet.CipherAES256, DefaultCompressionAlgo: packet.CompressionZLIB}
	plaintext, err := openpgp.SymmetricallyEncrypt(w, []byte(key), &openpgp.FileHints{IsBinary: true}, config)
	if err != nil {
		return err
	}
	archive := tar.NewWriter(plaintext)
	for _, name := range names {
		content, err := read(name)
		if err != nil {
			return err
		}
		if err := archive.WriteHeader(&tar.Header{Name: filepath.ToSlash(name), Mode: 0o600, Size: int64(len(content))}); err != nil {
			return err
		}
		if _, err := archive.Write(content); err != nil {
			return err
		}
	}
	if err := archive.Close(); err != nil {
		return err
	}
	return plaintext.Close()
}

// Extract writes the files of an archive to a new temporary directory, which the caller removes. It returns one only if the whole
// archive is authentic.
func Extract(r io.Reader, key string) (dir string, err error) {
	plaintext, err := decrypt(r, key)
	if err != nil {
		return "", err
	}
	if dir, err = os.MkdirTemp("", "tf-sealed-"); err != nil {
		return "", err
	}
	if err := unpack(plaintext, dir); err != nil {
		return "", errors.Join(err, os.RemoveAll(dir))
	}
	return dir, nil
}

func decrypt(r io.Reader, key string) (io.Reader, error) {
	wasAsked := false
	prompt := func([]openpgp.Key, bool) ([]byte, error) {
		if wasAsked { // the library asks until a key fits
			return nil, ErrUnreadable
		}
		wasAsked = true
		return []byte(key), nil
	}
	message, err := openpgp.ReadMessage(r, openpgp.EntityList{}, prompt, nil)
	if err != nil || !message.IsSymmetricallyEncrypted { // anyone can write a message that is not encrypted
		return nil, ErrUnreadable
	}
	return message.UnverifiedBody, nil
}

func unpack(plaintext io.Reader, dir string) error {
	archive := tar.NewReader(plaintext)
	for {
		header, err := archive.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			return ErrUnreadable
		}
		if header.Typeflag == tar.TypeDir {
			continue
		}
		if header.Typeflag != tar.TypeReg || !filepath.IsLocal(header.Name) {
			return fmt.Errorf("its entry %q is not a file inside the archive's directory", header.Name)
		}
		content, err := io.ReadAll(archive)
		if err != nil {
			return ErrUnreadable
		}
		if err := fsutil.Write(filepath.Join(dir, header.Name), content, 0o600); err != nil {
			return err
		}
	}
	if _, err := io.Copy(io.Discard, plaintext); err != nil { // the integrity check is at the end
		return ErrUnreadable
	}
	return nil
}
