package mirrorjson

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"

	"rules_tf_mirror/tools/internal/support/textfile"
)

// Skim returns the items of a file as they are written, for a search through many revisions. It is several times as fast as Parse, because
// it neither validates nor joins them. isJSON is false for a file with conflict markers.
func Skim(text []byte) (items []Item, isJSON bool) {
	var elements []struct {
		Item
		Branch, Commit string
	}
	err := json.Unmarshal(bytes.TrimPrefix(text, []byte(textfile.BOM)), &elements)
	_, isSyntax := errors.AsType[*json.SyntaxError](err) // a hand-written entry has another type, and leaves its element empty
	for _, e := range elements {
		if len(e.WantedBy) > 0 {
			e.Module, e.Version = cmp.Or(e.Module, e.Branch), cmp.Or(e.Version, e.Commit)
			items = append(items, e.Item)
		}
	}
	return items, !isSyntax
}
