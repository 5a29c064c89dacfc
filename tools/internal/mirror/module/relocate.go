package module

import (
	"context"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/client"
)

// hostBlock returns the user's host block through which the module's registry is queried, or nil.
func (s Source) hostBlock(set *source.Set) *source.HostBlock {
	if !s.IsRegistry() {
		return nil
	}
	return set.ModuleBlock(s.registry.host)
}

// relocate fetches a recorded package from where its source is located now. The server may pack the same files differently
// than it did, or than that of a colleague with another host block. In that case they are packed anew, as Fetch describes.
func (r *run) relocate(ctx context.Context, s Source, version string, p fact.ModulePackage) (*client.File, error) {
	at, err := r.locate(ctx, s, version)
	if err != nil {
		return nil, err
	}
	at.recorded, at.replays = p, true
	if mayBeOld := p.PackedSHA256 == "" || p.LacksURL(); p.Commit != "" || mayBeOld && !p.PlainLinks {
		at.linkedContent = p.Content
	}
	pinned, hasCommit := at.atCommit(p.Commit)
	if !s.isIndirect() {
		return r.fetchFiles(ctx, pinned)
	}
	file, err := r.fetchFiles(ctx, at)
	if err != nil && hasCommit {
		// The tag may have moved. The recorded commit comes second, because a check cannot always confirm it, and its
		// submodules may be anywhere.
		return r.fetchFiles(ctx, pinned)
	}
	return file, err
}

// fetchFiles returns an archive of a location, which must have the files of the recorded package.
func (r *run) fetchFiles(ctx context.Context, at location) (*client.File, error) {
	now, err := r.fromLocation(ctx, at)
	switch {
	case err != nil:
		return nil, err
	case now.SHA256 == at.recorded.SHA256:
		return now.archive, nil
	case now.Content == at.recorded.Content:
		return r.fetcher.packFetched(ctx, now)
	}
	layout := findLayout(now, at.Subdir, at.recorded)
	if layout == nil {
		return nil, r.mismatch(at, now.ModulePackage)
	}
	files, known, err := layout.arrange(now)
	if err != nil {
		return nil, err
	}
	return packFiles(files, known, r.fetcher.work)
}

// mismatch is the error for a location with other files than recorded.
func (r *run) mismatch(at location, now fact.ModulePackage) error {
	old := at.recorded
	switch {
	case now.Commit != "" && now.Commit == old.Commit:
		return r.wrongFiles(at.called, old, now)
	case old.DownloadURL != "":
		return fact.Errorf(fact.WrongChecksum, "checksum mismatch: %w", changed(at.called, old, now))
	}
	return changed(at.called, old, now)
}
