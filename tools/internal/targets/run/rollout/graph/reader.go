package graph

import (
	"context"
	"slices"
	"strings"
)

// readerSuffix ends the name of the target that reads the state of a root, and needs nothing that the root deploys.
const readerSuffix = ".state_reader"

// BuildRoots builds some roots, and for others only what reading their state needs. It returns the launchers by the roots' labels.
func (b *Bazel) BuildRoots(ctx context.Context, roots, read []string) (map[string]string, error) {
	labels := slices.Clone(roots)
	for _, label := range read {
		labels = append(labels, label+readerSuffix)
	}
	built, err := b.Build(ctx, labels)
	launchers := map[string]string{}
	for label, launcher := range built {
		if !slices.Contains(roots, label) {
			label = strings.TrimSuffix(label, readerSuffix)
		}
		launchers[label] = launcher
	}
	return launchers, err
}
