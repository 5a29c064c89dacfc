package sealed

import (
	"archive/tar"
	"bytes"
	"crypto/rand"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

const (
	key  = "k3y/with+signs="
	name = "stacks/db/errored.prod.tfstate"
)

var secret = rand.Text()

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func seal(t *testing.T) []byte {
	dir := t.TempDir()
	var archive bytes.Buffer
	must(t, fsutil.Save(filepath.Join(dir, name), secret))
	must(t, Write(&archive, key, dir, []string{name}))
	return archive.Bytes()
}

func wantSecret(t *testing.T, archive []byte) {
	t.Helper()
	dir, err := Extract(bytes.NewReader(archive), key)
	must(t, err)
	defer os.RemoveAll(dir)
	if got := fsutil.Load(filepath.Join(dir, name)); got != secret {
		t.Errorf("got %q, want %q", got, secret)
	}
}

func tarOf(t *testing.T, header tar.Header) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	must(t, w.WriteHeader(&header), w.Close())
	return b.Bytes()
}

func TestOnlyAuthenticArchivesOpen(t *testing.T) {
	archive := seal(t)
	wantSecret(t, archive)
	edited := slices.Clone(archive)
	edited[len(edited)-1] ^= 1

	var plain bytes.Buffer
	literal, err := packet.SerializeLiteral(nopCloser{&plain}, true, "", 0)
	must(t, err)
	_, err = literal.Write(tarOf(t, tar.Header{Name: name}))
	must(t, err, literal.Close())

	encrypted := func(header tar.Header) []byte {
		var b bytes.Buffer
		w, err := openpgp.SymmetricallyEncrypt(&b, []byte(key), nil, nil)
		must(t, err)
		_, err = w.Write(tarOf(t, header))
		must(t, err, w.Close())
		return b.Bytes()
	}
	scratch := t.TempDir()
	t.Setenv("TMPDIR", scratch)
	for title, c := range map[string]struct {
		archive []byte
		key     string
	}{
		"wrong key":     {archive, "other"},
		"edited":        {edited, key},
		"truncated":     {archive[:len(archive)-10], key},
		"empty":         {nil, key},
		"not encrypted": {plain.Bytes(), key},
		"outside":       {encrypted(tar.Header{Name: "../outside"}), key},
		"link":          {encrypted(tar.Header{Name: "link", Typeflag: tar.TypeSymlink, Linkname: ".."}), key},
	} {
		if _, err := Extract(bytes.NewReader(c.archive), c.key); err == nil || len(fsutil.ListFiles(scratch)) > 0 {
			t.Errorf("%s: %v, and left %q", title, err, fsutil.ListFiles(scratch))
		}
	}
}

type nopCloser struct{ *bytes.Buffer }

func (nopCloser) Close() error { return nil }

// gpg opens our archives, and we open those that earlier workflows have made with it.
func TestGPG(t *testing.T) {
	if _, err := exec.LookPath("gpg"); err != nil {
		t.Skip("needs gpg")
	}
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "ours.gpg"), seal(t), 0o600))
	cmd := exec.CommandContext(t.Context(), "bash", "-eo", "pipefail", "-c", strings.Join([]string{
		`trap 'gpgconf --kill all' EXIT`,
		`gpg --batch --passphrase "$KEY" --decrypt ours.gpg | tar x`,
		`tar c ./stacks | gpg --batch --passphrase "$KEY" --symmetric --output theirs.gpg`,
	}, "\n"))
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "KEY="+key, "GNUPGHOME="+dir)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	wantSecret(t, []byte(fsutil.Load(filepath.Join(dir, "theirs.gpg"))))
}
