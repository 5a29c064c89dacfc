package pin

import (
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/once"
)

// A thousand directories ask the same few questions about sources and constraints. Parsing those again took half of a run.

type versionQuestion struct {
	Requirement
	text string
}

type sourceQuestion struct {
	text string
	tool provider.Tool
}

var (
	newestOf = once.Memoize(func(q versionQuestion) string { return q.selectNewest(strings.Split(q.text, "\x00")) })
	exactOf  = once.Memoize(Requirement.parseExact)
	isPartOf = once.Memoize(func(q versionQuestion) bool { return q.hasConditions(q.text) })

	// addressOf and sourceOf return zero values for invalid text.
	addressOf = once.Memoize(func(q sourceQuestion) provider.Address {
		a, _ := provider.ParseAddress(q.text, q.tool)
		return a
	})
	sourceOf = once.Memoize(func(q sourceQuestion) module.Source {
		if s, err := module.ParseSource(q.text, q.tool); err == nil {
			return s
		}
		return module.Source{}
	})
)
