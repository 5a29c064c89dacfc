package inventory

import "testing"

// What is read, also from both sides of a conflict, can be written and read again.
func FuzzInventory(f *testing.F) {
	one, other := Inventory{Roots: []Entry{{Label: "//a:dev"}}}, Inventory{Roots: []Entry{{Label: "//a:dev"}, {Label: "//b:prod"}}}
	f.Add(other.Format())
	f.Add([]byte("<<<<<<< a\n" + string(one.Format()) + "=======\n" + string(other.Format()) + ">>>>>>> b\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		v, err := parseBothSides(text)
		if err != nil {
			return
		}
		if again, err := Parse(v.Format()); err != nil || !again.Equal(v) {
			t.Fatalf("%v in:\n%s", err, v.Format())
		}
	})
}
