package mirrorjson

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
)

// members are those that an object may have, by the one that tells its kind. tf/private/extension/mirror_json.bzl has the same table.
var members = map[string][]string{
	"branch":   {"branch", "commit", "wanted_by"},
	"entry":    {"entry", "wanted_by"},
	"locked":   {"locked", "commit", "version"},
	"module":   {"module", "version", "wanted_by"},
	"package":  {"package", "version"},
	"provider": {"provider", "version"},
}

// checkMembers fails if an element of a valid JSON text has an unknown or repeated member, and returns that member's offset. What is not
// understood must not be overwritten. encoding/json would ignore the case of a name, and keep the last of two values.
func checkMembers(element []byte) (offset int64, err error) {
	object := json.NewDecoder(bytes.NewReader(element))
	if first, _ := object.Token(); first != json.Delim('{') {
		return 0, nil
	}
	var names, allowed []string
	var offsets []int64
	for object.More() {
		token, _ := object.Token()
		name, _ := token.(string)
		if slices.Contains(names, name) {
			return object.InputOffset(), fmt.Errorf("the member %q is repeated; remove one", name)
		}
		names, offsets = append(names, name), append(offsets, object.InputOffset())
		if allowed == nil {
			allowed = members[name]
		}
		if err := object.Decode(new(json.RawMessage)); err != nil {
			return 0, err
		}
	}
	for i, name := range names {
		if allowed != nil && !slices.Contains(allowed, name) {
			return offsets[i], fmt.Errorf("the member %q is unknown beside %q; remove it, or upgrade rules_tf_mirror", name, allowed[0])
		}
	}
	if allowed == nil {
		return 0, fmt.Errorf(`expected a string, or an object with "provider", "package" or "locked"; found %s`, element)
	}
	return 0, nil
}
