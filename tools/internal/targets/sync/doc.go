// Package sync is the part of the optional targets that writes BUILD files and tf_inventory.json. Code belongs here if it decides which
// rules exist or what they say, or reviews them. Start at buildgen. The command's own steps are those of the lock target, in locktarget.
//
// It may import targets/model, and the areas lock, mirror, format and support.
package sync
