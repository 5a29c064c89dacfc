package provider

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// Satisfiable agrees with trying all versions of a small grid, for constraints whose numbers stay well inside of it.
func TestSatisfiable(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		"~> 4.0, ~> 5.0": false, "> 1.0.0, < 1.0.1": false, ">= 1.0.0, < 1.0.3, != 1.0.0, != 1.0.1": true,
		"1.2.3, 1.2.4": false, "1.0.0-a, >= 1.0.0-a": true, ">= 1.0.0-a, < 1.0.0": false, "> 1.0.0-a, < 1.0.1": true,
		"1.0.0+a": true, "0.0.0": false, "< 0.0.1": false, "< 0.0.2": true, "!= 1.0.0": true,
	} {
		c, err := ParseConstraint(text)
		if err != nil {
			t.Fatal(err)
		}
		if c.Satisfiable() != want {
			t.Errorf("%q: %v", text, !want)
		}
	}
	if !Any.Satisfiable() {
		t.Error("any version")
	}
	var grid []Version
	for i := range 6 * 6 * 12 {
		v, err := ParseVersion(fmt.Sprintf("%d.%d.%d", i%6, i/6%6, i/36))
		if err != nil {
			t.Fatal(err)
		}
		grid = append(grid, v)
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		var terms []string
		for range 1 + random.IntN(5) {
			operator := []string{"", "!= ", "> ", ">= ", "< ", "<= ", "~> "}[random.IntN(7)]
			version := fmt.Sprintf("%d.%d.%d", random.IntN(3), random.IntN(3), random.IntN(3))
			terms = append(terms, operator+version[:[]int{1, 3, 5, 5}[random.IntN(4)]])
		}
		c, err := ParseConstraint(strings.Join(terms, ", "))
		if err != nil {
			t.Fatal(err)
		}
		if want := slices.ContainsFunc(grid, c.Allows); c.Satisfiable() != want {
			t.Errorf("%q: %v", c, !want)
		}
	}
}
