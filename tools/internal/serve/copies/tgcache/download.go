package tgcache

import (
	"context"
	"crypto/sha1"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Terragrunt downloads a Git source in one of two ways. Before 1.1 it clones. From then on, it links read-only files from its
// content-addressable store (CAS), which also has the listing of each commit, and adds a .git that names no commit.

// readDownload returns the files of the commit that Terragrunt has downloaded into the copy, and whether each is unchanged. It asks the
// clone, and compares with Terragrunt's store. It returns nil if the source is not from Git, the copy has no .git, or neither knows the
// files. It runs Git, and may ask the server for the branch's latest commit.
func (c unitCopy) readDownload(ctx context.Context) inplace.Clone {
	if !c.isFromGit() || !fsutil.Exists(c.path(".git")) {
		return nil
	}
	clone := inplace.ReadClone(ctx, c.top)
	linked := c.matchListings(ctx)
	if clone == nil {
		return linked
	}
	for name, isUnchanged := range linked { // a newer Terragrunt may have downloaded into the clone of an older one
		if isUnchanged {
			clone[name] = true
		}
	}
	return clone
}

// matchListings compares the copy with the listings of the commits in Terragrunt's store, and returns nil if none resembles it. A file is
// unchanged if any commit has it with that content, because a second download removes nothing. It is edited or deleted if it differs from
// the commit that has the most equal names and contents. If several commits match equally well, downloadedNames decides, and may ask the
// server. States are not compared.
func (c unitCopy) matchListings(ctx context.Context) inplace.Clone {
	cache, err := os.UserCacheDir()
	trees := filepath.Join(cache, "terragrunt", "cas", "store", "trees")
	listings := fsutil.ListFiles(trees)
	if err != nil || len(listings) == 0 {
		return nil
	}
	blobs := map[string]string{}
	for _, name := range slices.DeleteFunc(fsutil.ListFiles(c.top), c.isState) {
		blobs[name] = blobID(c.path(name))
	}
	files := inplace.Clone{}
	closest := map[string][]string{} // the names in each commit
	most := 1
	for _, file := range listings {
		listing := readListing(filepath.Join(trees, file))
		matches := 0
		for name, id := range listing {
			if blobs[name] != "" {
				matches++
			}
			if blobs[name] == id {
				files[name] = true
				matches++
			}
		}
		if matches > most {
			most = matches
			clear(closest)
		}
		if matches == most {
			closest[filepath.Base(file)] = slices.Collect(maps.Keys(listing))
		}
	}
	if len(closest) == 0 {
		return nil
	}
	for _, name := range c.downloadedNames(ctx, closest) {
		if !files[name] {
			files[name] = false
		}
	}
	return files
}

// downloadedNames returns the names of the files that Terragrunt has downloaded, given the commits that match the copy equally well. That
// is every name in any of them. If only some commits have a file, then either a hook or the branch has deleted it. downloadedNames then
// asks the server for the branch's latest commit, and returns only the names of that commit if it is among them. It asks only if the copy
// has the unit's version.
func (c unitCopy) downloadedNames(ctx context.Context, commits map[string][]string) []string {
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(slices.Collect(maps.Values(commits))...))))
	lacksAny := func(names []string) bool { return len(names) < len(all) }
	if c.hasVersion() && slices.ContainsFunc(slices.Collect(maps.Values(commits)), lacksAny) {
		if names, isStored := commits[c.cache.Records.Tip(ctx, filepath.Dir(c.top), c.source.pkg)]; isStored {
			return names
		}
	}
	return all
}

// readListing returns the blob IDs in the output of `git ls-tree -r`, by file name.
func readListing(file string) map[string]string {
	listing := map[string]string{}
	for line := range strings.SplitSeq(fsutil.Load(file), "\n") {
		object, name, _ := strings.Cut(line, "\t")
		if _, id, isBlob := strings.Cut(object, " blob "); isBlob {
			listing[name] = id
		}
	}
	return listing
}

// blobID returns the SHA-1 that Git gives the content of a file, or the target of a symbolic link.
func blobID(file string) string {
	content, err := os.Readlink(file)
	if err != nil {
		content = fsutil.Load(file)
	}
	return fmt.Sprintf("%x", sha1.Sum(fmt.Appendf(nil, "blob %d\x00%s", len(content), content)))
}

// isFromStore reports whether Terragrunt has linked a file from its store: both that file and .git/HEAD are read-only. It does not look
// into the store, because a CI cache may restore a copy without it.
func (c unitCopy) isFromStore(name string) bool {
	return c.isReadOnly(".git/HEAD") && c.isReadOnly(name)
}

// isReadOnly reports whether everyone can read a file of the copy, and no one can write it.
func (c unitCopy) isReadOnly(name string) bool {
	info, err := os.Stat(c.path(name))
	return err == nil && info.Mode().Perm()&0o666 == 0o444 // a generated key is not readable for all
}

// isAsCloned reports whether a file is as Terragrunt has downloaded it: unchanged, or absent from both the commit and the copy. It is false
// if the download is unknown.
func (c unitCopy) isAsCloned(name string) bool {
	if isUnchanged, isCommitted := c.clone[name]; isCommitted {
		return isUnchanged
	}
	return c.clone != nil && !fsutil.Exists(c.path(name))
}
