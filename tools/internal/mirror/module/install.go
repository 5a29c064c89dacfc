package module

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

// Install unpacks a package into dir, which must not exist. Files get the modes that `terraform init` gives them: those
// of the archive, or for a git repository those of a checkout.
func Install(archive string, p fact.ModulePackage, dir string) error {
	return install(archive, p, dir, func(*unpacker, string, string) error { return nil })
}

// Extract is Install for an archive that is used for the first time, and also compares the files with the content hash.
// A check may have confirmed only that hash, so the SHA-256, type and prefix of the fact do not vouch for the files.
func Extract(archive string, p fact.ModulePackage, dir string) error {
	return install(archive, p, dir, func(u *unpacker, unpacked, scratch string) error {
		files, err := u.readAll(archive, p.Type, unpacked, scratch)
		if err != nil {
			return err
		}
		content, err := files.hash()
		if err != nil || content == p.Content {
			return err
		}
		if merged, _ := contentHash(unpacked); merged == p.Content { // an earlier release has locked it on a disk like this
			return nil
		}
		return fact.Errorf(fact.WrongChecksum, "checksum mismatch: the files of the recorded archive have %s, expected %s.\n"+
			"MODULE.bazel.lock was edited; restore this module's entry from version control", content, p.Content)
	})
}

func unpackerOf(p fact.ModulePackage) *unpacker {
	isCheckout := p.Commit != "" && p.Type == "tar" && p.DownloadURL == ""
	return &unpacker{verbatim: p.Commit == "", plainLinks: p.PlainLinks, prefix: p.StripPrefix, isCheckout: isCheckout}
}

// install makes dir only if check accepts the files.
func install(archive string, p fact.ModulePackage, dir string, check func(u *unpacker, unpacked, scratch string) error) error {
	sum, err := provider.FileSHA256(archive)
	if err != nil {
		return err
	}
	if sum != p.SHA256 {
		return fmt.Errorf("checksum mismatch: %s has SHA-256 %s, expected %s.\nRun `bazel fetch --force //...` to fetch it again",
			archive, sum, p.SHA256)
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	scratch, err := os.MkdirTemp(filepath.Dir(dir), ".tfmirror-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	unpacked, err := os.MkdirTemp(scratch, "files-")
	if err != nil {
		return err
	}
	u := unpackerOf(p)
	if err := errors.Join(u.unpack(archive, p.Type, unpacked), os.Chmod(unpacked, 0o755)); err != nil {
		return err
	}
	if err := check(u, unpacked, scratch); err != nil {
		return err
	}
	return os.Rename(unpacked, dir)
}
