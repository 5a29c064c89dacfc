package fact

import (
	"reflect"
	"testing"
)

// depthOf returns how many lists and objects may enclose a value of a type's JSON.
func depthOf(t reflect.Type, isInTests bool) (depth int) {
	switch t.Kind() {
	case reflect.Pointer:
		return depthOf(t.Elem(), isInTests)
	case reflect.Slice, reflect.Map:
		return 1 + depthOf(t.Elem(), isInTests)
	case reflect.Struct:
		for field := range t.Fields() {
			isAbsent := isInTests && (field.Name == "WithTests" || field.Name == "Template") // ModuleCalls.WithTests has neither
			if isAbsent || field.Tag.Get("json") == "-" {
				continue
			}
			depth = max(depth, 1+depthOf(field.Type, isInTests || field.Name == "WithTests"))
		}
	}
	return depth
}

// Every Bazel command fails if the lock file has a deeper fact.
func TestFactsStayWithinTheDepthThatBazelReads(t *testing.T) {
	const limit = 7 // including the object of all facts
	for _, value := range []any{Selection{}, Package{}, Verified{}, Signer{}, ToolPackage{}, ModulePackage{}, ModuleCalls{}} {
		if depth := 1 + depthOf(reflect.TypeOf(value), false); depth < 2 || depth > limit {
			t.Errorf("%T has %d levels, want 2 to %d", value, depth, limit)
		}
	}
}
