package tgcache

import (
	"context"
	"os"
	"slices"

	"rules_tf_mirror/tools/internal/support/fsutil"
)

// A unit that returns to a locked branch from another ref may have applied newer code than the locked commit (see records.ErrBehindTrial).
// A clone shows whether it has. Terragrunt's store and a source with a depth leave no history, so a run notes the ref that it has tried.

// TrialsFile returns the file for records.Reader.CheckTrials that belongs to the copy at top.
func TrialsFile(top string) string { return copyAt(top).beside("trials.json") }

// triedFile has the ref as the version file has it, since the query of an unlocked source may hold a key.
func (c unitCopy) triedFile() string { return c.beside(c.source.urlHash + ".tried") }

// beginTrial comes before the tool runs a source that is not locked.
func (c unitCopy) beginTrial() error {
	if !isDownload(c.top) || c.isVouchedBy(c.readStamp()) {
		return nil
	}
	return fsutil.Write(c.triedFile(), []byte(fsutil.Load(c.path(versionFile))), 0o644)
}

// endTrial comes before the copy gets its locked package. old is the last stamp.
func (c unitCopy) endTrial(ctx context.Context, old unitStamp) (err error) {
	hasOtherRef := c.isFromGit() && isDownload(c.top) && !c.hasVersion() && !c.isVouchedBy(old)
	hasHistory := c.downloadedForm() == plain && !fsutil.Exists(c.path(".git/shallow"))
	switch tried := fsutil.Load(c.triedFile()); {
	case hasOtherRef && hasHistory:
		err = c.cache.Records.NoteTrial(ctx, TrialsFile(c.top), c.top, c.source.pkg)
	case tried != "" && !slices.Contains(c.source.queryHashes, tried): // also if Terragrunt has since downloaded the branch itself
		err = c.cache.Records.NoteReturn(ctx, TrialsFile(c.top), c.source.pkg)
	case hasOtherRef && old.Source == c.source.String(): // plain Terragrunt has run the trial
		err = c.cache.Records.NoteReturn(ctx, TrialsFile(c.top), c.source.pkg)
	}
	if err != nil {
		return err
	}
	return os.RemoveAll(c.triedFile())
}
