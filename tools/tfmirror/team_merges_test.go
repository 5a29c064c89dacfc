package main

import (
	"regexp"
	"slices"
	"strings"
)

// These invariants hold for each merge of TestMergeHistories and TestBranchHistories, once it is locked and before it is committed.

// expectSecondLockIdle requires that a plain lock changes no file, and returns its report.
func (w *team) expectSecondLockIdle() string {
	w.Helper()
	w.git("add", "-A")
	said := w.lock(0)
	if w.git("diff", "--name-only")+w.git("ls-files", "--others", "--exclude-standard") != "" {
		w.Fatalf("a second lock has changed the merge:\n%s\n%s", said, w.git("diff"))
	}
	return said
}

var (
	offeredUpgrade = regexp.MustCompile("(?m)bazel run \\S+ -- ('?--upgrade[^`\n]*)")
	offeredRoot    = regexp.MustCompile(`--root=//(\w+)`)
)

// expectNoOfferTo fails if a report offers an upgrade that selects one of some directories.
func (w *team) expectNoOfferTo(untouched []string, report string) {
	w.Helper()
	for _, offer := range offeredUpgrade.FindAllStringSubmatch(report, -1) {
		roots := offeredRoot.FindAllStringSubmatch(offer[1], -1)
		isUntouched := func(root []string) bool { return slices.Contains(untouched, root[1]) }
		if len(roots) == 0 && len(untouched) > 0 || slices.ContainsFunc(roots, isUntouched) {
			w.Fatalf("neither side has touched %s, but the report offers %s\n%s", strings.Join(untouched, ", "), offer[1], report)
		}
	}
}
