package config

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
)

func TestLongChainOfLocalModulesIsRefused(t *testing.T) {
	t.Parallel()
	const last = 200
	var files strings.Builder
	for i := range last {
		fmt.Fprintf(&files, "-- l%d/main.tf --\nmodule \"next\" { source = \"../l%d\" }\n", i, i+1)
	}
	dir := write(t, fmt.Sprintf("%s-- l%d/main.tf --\n", &files, last))
	for levels, wantErrors := range map[int]int{maxLocalDepth: 0, maxLocalDepth + 1: 1, last: 1} {
		job := Job{Dir: filepath.Join(dir, fmt.Sprint("l", last-levels)), Options: Options{Tool: provider.Terraform, Base: dir}}
		if d := ReadAll([]Job{job})[0]; len(d.Errors) != wantErrors || len(d.Local) != maxLocalDepth {
			t.Errorf("%d levels: followed %d calls, with the errors %q", levels, len(d.Local), d.Errors)
		}
	}
}

func TestDoubledCallsAboveAComputedVersion(t *testing.T) {
	t.Parallel()
	const computed, literal = "var.v", `"1.0.0"`
	for name, c := range map[string]struct {
		widths                []int // how often each level calls the next
		version               string
		wantCalls, wantErrors int
	}{
		"at the limit":       {[]int{maxRepeatedCalls + 1}, computed, maxRepeatedCalls + 1, 0},
		"past the limit":     {[]int{maxRepeatedCalls + 2}, computed, 0, 1},
		"many levels":        {slices.Repeat([]int{2}, 30), computed, 0, 1},
		"few paths":          {slices.Repeat([]int{2}, 7), computed, 128, 0},
		"three levels of 10": {[]int{10, 10, 10}, computed, 1000, 0},
		"three levels of 20": {[]int{20, 20, 20}, computed, 8000, 0},
		"four levels of 10":  {[]int{10, 10, 10, 10}, computed, 0, 1},
		"twelve levels":      {slices.Repeat([]int{2}, 12), computed, 4096, 0},
		"130 calls of 20":    {[]int{130, 20}, computed, 2600, 0},
		"a literal":          {slices.Repeat([]int{2}, 30), literal, 1, 0},
		"one wide level":     {[]int{300}, computed, 300, 0},
		"a repeated chain":   {[]int{2, 1, 1, 1, 1, 1, 1, 1, 1}, computed, 2, 0},
	} {
		var files strings.Builder
		for level, width := range c.widths {
			fmt.Fprintf(&files, "-- l%d/main.tf --\n", level)
			for i := range width {
				fmt.Fprintf(&files, "module \"c%d\" { source = \"../l%d\" }\n", i, level+1)
			}
		}
		fmt.Fprintf(&files, "-- l%d/main.tf --\nvariable \"v\" { default = \"1.0.0\" }\n", len(c.widths))
		dir := write(t, fmt.Sprintf("%smodule \"m\" {\nsource = \"acme/net/aws\"\nversion = %s\n}\n", &files, c.version))
		o := Options{Tool: provider.Terraform, Base: dir, Remote: func(RemoteCall) *Remote { return nil }}
		d := ReadAll([]Job{{Dir: filepath.Join(dir, "l0"), Options: o}})[0]
		if len(d.Calls) != c.wantCalls || len(d.Errors) != c.wantErrors {
			t.Errorf("%s: %d calls and the errors %q; want %d and %d", name, len(d.Calls), d.Errors, c.wantCalls, c.wantErrors)
		}
		if c.wantErrors > 0 && len(d.Unknown) > 0 {
			t.Errorf("%s: %d unresolved calls beside the error", name, len(d.Unknown))
		}
		if place := fmt.Sprintf("l%d/main.tf:4", len(c.widths)); c.wantErrors > 0 && !strings.Contains(fmt.Sprint(d.Errors), place) {
			t.Errorf("%s: the errors %q do not name the version at %s", name, d.Errors, place)
		}
	}
}
