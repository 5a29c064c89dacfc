package trust

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

// acceptList accepts the hashes in SHA256SUMS, if it is of this version and agrees with what is known.
func (d *decision) acceptList(ctx context.Context, verified *fact.Verified) *Refusal {
	list, refusal := d.readLists(ctx, verified)
	if refusal != nil {
		return refusal
	}
	for _, lock := range d.Locks {
		isUnknown := func(h provider.Hash) bool { return h.Scheme == provider.SchemeZip && list.names[h.Value] == "" }
		if i := slices.IndexFunc(lock.Hashes, isUnknown); i >= 0 && verified.Tier.Signed() {
			return d.refuse(lockFileDiffers, lock.Position, lock.Hashes[i])
		}
	}
	verified.ZH, verified.Other = list.packages, list.other
	return d.accept(verified, list.names)
}

// acceptAnswers accepts the hashes of the download answers, since there is no list. Nobody vouches for other hashes
// that are recorded, so they go.
func (d *decision) acceptAnswers(verified *fact.Verified) *Refusal {
	verified.ZH, verified.Other = map[provider.Platform]string{}, []string{}
	for platform, hash := range d.Packages {
		if provider.IsSHA256(hash) {
			verified.ZH[platform] = hash
		}
	}
	if d.Recorded != nil {
		before := fact.Verified{ZH: maps.Clone(d.Recorded.ZH)}
		maps.DeleteFunc(before.ZH, func(platform provider.Platform, _ string) bool { return d.Packages[platform] == "" })
		d.Recorded = &before
	}
	return d.accept(verified, nil)
}

// acceptRecorded compares packages that come without a signature with the hashes that were recorded with one. The fact
// stays as it is.
func (d *decision) acceptRecorded() *Refusal {
	names := map[string]string{}
	for platform, hash := range d.Recorded.ZH {
		names[hash] = "the package of " + platform.String()
	}
	return d.accept(d.Recorded, names)
}

// compareContent compares with what was recorded about the version. A hash that differs or is gone is an alarm.
// A new one is none.
func (d *decision) compareContent(now *fact.Verified) *Refusal {
	if d.Recorded == nil {
		return nil
	}
	var changes []string
	for _, platform := range sorted(d.Recorded.ZH) {
		if before, after := d.Recorded.ZH[platform], now.ZH[platform]; before != after {
			after = cmp.Or(after, "nothing")
			changes = append(changes, fmt.Sprintf("%s changed from %s to %s", platform, before, after))
		}
	}
	listed := slices.AppendSeq(slices.Clone(now.Other), maps.Values(now.ZH)) // an exception can make a file a package
	for _, before := range d.Recorded.Other {
		if !slices.Contains(listed, before) {
			changes = append(changes, "a non-package file with checksum "+before+" was removed")
		}
	}
	switch {
	case len(changes) == 0:
		return nil
	case d.allows(reasonChanged):
		d.warn(changeAccepted, strings.Join(changes, "; "))
		return nil
	}
	return d.refuse(contentChanged, strings.Join(changes, "; "))
}

// accept accepts a version, and refuses each package that does not have the hash of its platform. If no package is
// left, the version is refused. names tell which file has a hash.
func (d *decision) accept(verified *fact.Verified, names map[string]string) *Refusal {
	if refusal := d.compareContent(verified); refusal != nil {
		return refusal
	}
	var first *Refusal
	d.verdict.Packages = map[provider.Platform]*fact.Error{}
	for _, platform := range sorted(d.Packages) {
		found, wanted := d.Packages[platform], verified.ZH[platform]
		if found == wanted {
			continue
		}
		what := found
		if name := names[found]; name != "" {
			what += ", the checksum of " + name
		}
		subject := d.subject() + " " + platform.String()
		refusal := wrongPackage.refusal(subject, "", what, wanted)
		if wanted == "" {
			refusal = notListed.refusal(subject, "", what, fileName(d.Source.Type, d.Version, platform.String()))
		}
		first = cmp.Or(first, refusal)
		d.verdict.Packages[platform] = refusal.Problem
	}
	if first != nil && len(d.verdict.Packages) == len(d.Packages) {
		return first
	}
	d.verdict.Verified = verified
	return nil
}

func sorted(packages map[provider.Platform]string) []provider.Platform {
	byName := func(a, b provider.Platform) int { return strings.Compare(a.String(), b.String()) }
	return slices.SortedFunc(maps.Keys(packages), byName)
}
