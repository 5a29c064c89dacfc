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

// triedFile returns the path of the file that notes the ref of the last unlocked run. That file has the ref as a hash, as the version file
// does, since the query of an unlocked source may hold a key.
func (c unitCopy) triedFile() string { return c.beside(c.source.urlHash + ".tried") }

// beginTrial notes the copy's ref in triedFile, before Terraform runs a source that is not locked. It does nothing for a local source, or
// if a stamp vouches for the copy.
func (c unitCopy) beginTrial() error {
	if !isDownload(c.top) || c.isVouchedBy(c.readStamp()) {
		return nil
	}
	return fsutil.Write(c.triedFile(), []byte(fsutil.Load(c.path(versionFile))), 0o644)
}

// endTrial must be called before the copy gets its locked package. If the copy has run another ref, it has package records note whether the
// locked commit may be behind that trial: by the clone's history if there is one, and otherwise by the server's answer alone. Even with a
// history, package records may ask the server, and write the file of trials. Unless that fails, endTrial then deletes triedFile, even if
// there was no trial. old is the last stamp.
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
