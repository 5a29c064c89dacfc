// Package rootset decides on the root modules of a tree, and on the versions that rules list. Its steps are:
//
//  1. ReadInventory reads tf_inventory.json, also during a merge.
//  2. Find collects the existing roots, adds environments and default roots, and gives each the values of the entry that it continues.
//     It withdraws a root that would take the state of another.
//  3. Consumers describes the modules and roots for package pin, and Adopt takes over the versions that it chooses.
//  4. Settle removes the default roots that environments replace, exports variable files, and infers the order.
//  5. Rules and EditRules write the roots of one package.
//  6. UpdateInventory records the roots as they are written, and reports the states that they have left.
//
// Code belongs here if it changes which roots exist, or an attribute of one. What a run must agree on, such as the comparison of roots or
// the address of a state, belongs in targets/model.
package rootset
