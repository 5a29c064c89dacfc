// Package hub has the name under which the workspace imports the hub repository, for the commands that messages advise. Beside
// rules_tf, which has a tf_toolchains too, hub_name of tf.download gives another name.
//
// A process serves one workspace, so package main sets the name for all of it. Only text for people may depend on it.
package hub

import (
	"cmp"
	"sync/atomic"
)

// DefaultName is the name that the extension gives the repository.
const DefaultName = "tf_toolchains"

var alias atomic.Value

// SetAlias takes the value of hub_name. An empty one changes nothing.
func SetAlias(name string) {
	if name != "" {
		alias.Store(name)
	}
}

// Alias returns the value of hub_name, or "".
func Alias() string {
	name, _ := alias.Load().(string)
	return name
}

// Label returns the label of a target in the hub.
func Label(target string) string { return "@" + cmp.Or(Alias(), DefaultName) + "//:" + target }
