package stateaddr

// Index finds root modules by their state.
type Index map[string][]indexed // by location

type indexed struct {
	name    string
	address Address
}

// Add adds a root module, unless its address is unknown.
func (x Index) Add(name string, a Address) {
	if a.IsKnown() {
		x[a.Location] = append(x[a.Location], indexed{name, a})
	}
}

// Find returns the names of the root modules that have a state.
func (x Index) Find(a Address) (names []string) {
	for _, root := range x[a.Location] {
		if root.address.Same(a) {
			names = append(names, root.name)
		}
	}
	return names
}
