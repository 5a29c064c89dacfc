package scope

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// excludeManual is Bazel's convention, which scripts pass whether or not a target has the tag.
const excludeManual = "-manual"

// ErrUnknownTag says that an excluding tag filter protects no root.
var ErrUnknownTag = errors.New("--tags excludes a tag that no root module has")

// KeepTags narrows the selection as Bazel's tag filters do: a root needs one of the plain tags, if there are any, and none
// of those with a leading hyphen.
func (s *Selection) KeepTags(filters []string) error {
	if len(filters) == 0 {
		return nil
	}
	for _, filter := range filters {
		if tag := strings.TrimPrefix(filter, "-"); !s.isUsed(tag) && filter != excludeManual {
			s.Warnings = append(s.Warnings, fmt.Sprintf("no root module that the patterns match has the tag %q", tag))
		}
	}
	s.Labels = slices.DeleteFunc(slices.Clone(s.Labels), func(label string) bool { return !s.passes(label, filters) })
	s.Layers = [][]summary.Result{}
	return s.order()
}

// passes reports whether some tag filters keep a root.
func (s *Selection) passes(label string, filters []string) bool {
	var wanted, unwanted []string
	for _, filter := range filters {
		if tag, excludes := strings.CutPrefix(filter, "-"); excludes {
			unwanted = append(unwanted, tag)
		} else {
			wanted = append(wanted, tag)
		}
	}
	isWanted := len(wanted) == 0 || s.hasTag(label, wanted...)
	return isWanted && !s.hasTag(label, unwanted...)
}

func (s *Selection) hasTag(label string, tags ...string) bool {
	return slices.ContainsFunc(s.Graph.Rules[label].Attribute("tags").List, func(tag string) bool { return slices.Contains(tags, tag) })
}

func (s *Selection) isUsed(tag string) bool {
	return slices.ContainsFunc(s.Graph.Roots, func(label string) bool { return s.hasTag(label, tag) })
}

// ErrUnusedTag says that a selecting tag filter is probably misspelled.
var ErrUnusedTag = errors.New("--tags selects a tag that no root module of the workspace has")

// CheckWanted refuses such a filter. A tag that only roots outside the patterns have is spelled correctly.
func (s *Selection) CheckWanted(ctx context.Context, bazel *graph.Bazel, filters []string) error {
	unused := s.unusedWanted(filters)
	if len(unused) == 0 {
		return nil
	}
	whole, err := All(ctx, bazel)
	if err != nil {
		return fmt.Errorf("cannot tell whether any root module has the tag %q: %w", unused[0], err)
	}
	all := &Selection{Graph: whole}
	if unused = all.unusedWanted(unused); len(unused) > 0 {
		return fmt.Errorf("%w: %q. The roots have these tags: %q. Correct or remove it", ErrUnusedTag, unused[0], all.tags())
	}
	return nil
}

func (s *Selection) unusedWanted(filters []string) []string {
	return slices.DeleteFunc(slices.Clone(filters), func(filter string) bool { return strings.HasPrefix(filter, "-") || s.isUsed(filter) })
}

// CheckExclusions refuses an excluding filter that is probably misspelled. The selection must have all roots of the workspace.
func (s *Selection) CheckExclusions(filters []string) error {
	for _, filter := range filters {
		tag, excludes := strings.CutPrefix(filter, "-")
		if excludes && filter != excludeManual && !s.isUsed(tag) {
			return fmt.Errorf("%w: %q. The roots have these tags: %q. Correct or remove it", ErrUnknownTag, tag, s.tags())
		}
	}
	return nil
}

// CheckLookalikes refuses an excluding filter that no root of the patterns has, while a selected one has a longer or shorter spelling of
// it. Another team's "prod" must not make -prod pass for a filter that spares "production".
func (s *Selection) CheckLookalikes(filters []string) error {
	for _, filter := range filters {
		tag, excludes := strings.CutPrefix(filter, "-")
		if !excludes || filter == excludeManual || s.isUsed(tag) {
			continue
		}
		for _, label := range s.Labels {
			for _, other := range s.Graph.Rules[label].Attribute("tags").List {
				if abbreviates(tag, other) || abbreviates(other, tag) {
					return fmt.Errorf("%w among those that the patterns match: %q. %s has %q, and would be destroyed. Correct or remove the filter",
						ErrUnknownTag, tag, label, other)
				}
			}
		}
	}
	return nil
}

// minAbbreviation keeps a tag such as "pr" from passing for "prod".
const minAbbreviation = 3

var withoutVowels = strings.NewReplacer("a", "", "e", "", "i", "", "o", "", "u", "")

// abbreviates reports whether a word is the beginning of another or of its consonants, as "prod" and "prd" are of "Production".
func abbreviates(short, long string) bool {
	short, long = strings.ToLower(short), strings.ToLower(long)
	isBeginning := strings.HasPrefix(long, short) || strings.HasPrefix(withoutVowels.Replace(long), short)
	return short == long || isBeginning && len(short) >= minAbbreviation
}

func (s *Selection) tags() (all []string) {
	for _, label := range s.Graph.Roots {
		all = append(all, s.Graph.Rules[label].Attribute("tags").List...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}
