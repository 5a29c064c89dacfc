package config

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"rules_tf_mirror/tools/internal/format/hclfile"
)

// maxRepeatedCalls is how many calls a root module may reach again with other values. Values can multiply with each level of modules.
// Three levels of 20 calls with different versions repeat about 8,400. In a remote package, twelve levels of two repeat about 12,300.
const maxRepeatedCalls = 20_000

// readings are those of a module with a computed source or version in it or below it. Other arguments may lead such a module to other
// requirements, so it is read once for each combination of the values that those expressions use.
type readings struct {
	computed hcl.Range               // one such source or version
	used     map[hclfile.Symbol]bool // by any reading
	keys     map[string]bool         // see readingKey
}

// addReading notes a module instance whose calls have been followed.
func (r *root) addReading(real string, at moduleLocation) {
	if r.readings[real] == nil {
		r.readings[real] = &readings{used: map[hclfile.Symbol]bool{}, keys: map[string]bool{}}
	}
	earlier := r.readings[real]
	earlier.computed = r.lastComputed
	for sym := range at.scope.static {
		if sym.Kind == "var" { // locals follow from them
			earlier.used[sym] = true
		}
	}
	earlier.keys[r.readingKey(earlier, at)] = true
}

// reuseReading reports whether a module has been read with the values of this instance. The caller depends on those values all the same.
func (r *root) reuseReading(real string, at moduleLocation) bool {
	earlier := r.readings[real]
	if earlier == nil || !earlier.keys[r.readingKey(earlier, at)] {
		return false
	}
	r.computed++
	r.lastComputed = earlier.computed
	for sym := range earlier.used {
		at.scope.requireSymbol(sym)
	}
	return true
}

// readingKey is equal for two instances of a module that lead to the same requirements, and to the same advice about unknown ones.
func (r *root) readingKey(earlier *readings, at moduleLocation) string {
	if r.Within != "" { // the facts of a package say for each path which of its variables decide the call
		return at.address
	}
	var key strings.Builder
	fmt.Fprintf(&key, "%q %q %q", at.scope.dir, at.prefix.Place, at.uncleanPath)
	for _, sym := range slices.SortedFunc(maps.Keys(earlier.used), func(a, b hclfile.Symbol) int { return cmp.Compare(a.Name, b.Name) }) {
		causes := unknownCauses{seen: map[scopedSymbol]bool{}}
		causes.addSymbol(at.scope, sym)
		fmt.Fprintf(&key, " %q %#v %q %t", sym.Name, at.scope.lookUp(sym), causes.function, causes.lacksVariable)
	}
	return key.String()
}

// mayFollow counts the calls of a module that is read once more, and reports whether the root module is within maxRepeatedCalls.
func (r *root) mayFollow(real string, m *module) bool {
	earlier := r.readings[real]
	if earlier == nil {
		return true
	}
	if r.repeatedCalls > maxRepeatedCalls { // already reported
		return false
	}
	if r.repeatedCalls += len(m.calls); r.repeatedCalls > maxRepeatedCalls {
		r.calls, r.missingRemote = nil, nil // choosing their versions would delay the error, and a warning for each would bury it
		r.diags.Errorf(earlier.computed, "the calls that lead to this computed source or version exceed the limit of %d repeated module "+
			"calls; write it as a literal", maxRepeatedCalls)
		return false
	}
	return true
}
