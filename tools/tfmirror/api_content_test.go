package main

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/lock/locktarget"
	"rules_tf_mirror/tools/internal/mirror/outdated"
)

// Scripts rely on what the lists of the JSON reports have, and not only on their names. TestModuleAttributes has the fields of providers.
func TestPublicAPIOfLists(t *testing.T) {
	w := newTeam(t)
	same := func(name string, want, got any) {
		t.Helper()
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
	w.publish("widget", "1.0.0")
	w.root("prod", "widget", "~> 1.0")
	w.write("prod/call.tf", callLibrary)
	w.write("library/main.tf", needs("widget", ">= 1"))
	for _, dir := range []string{"lib/a", "lib/b", "deleted"} {
		w.write(dir+"/versions.tf", needs("widget", "~> 1.0"))
	}
	same("changed", []string{
		"BUILD.bazel", "MODULE.bazel.lock", "deleted/BUILD.bazel", "deleted/locked.tfversions", "lib/a/BUILD.bazel", "lib/a/locked.tfversions",
		"lib/b/BUILD.bazel", "lib/b/locked.tfversions", "library/BUILD.bazel", "locked.tfversions", "prod/BUILD.bazel", "prod/locked.tfversions",
		"providers.json", "tf_inventory.json",
	}, w.syncReport(0).Changed)
	w.commit()

	w.publish("widget", "1.1.0")
	w.publish("widget", "2.0.0")
	var report outdated.Report
	w.must(json.Unmarshal([]byte(w.lock(0, "--outdated", "--json")), &report))
	var rows []string
	for _, row := range report.Versions {
		rows = append(rows, strings.Join(append([]string{row.Locked, row.Allowed, row.Newest}, slices.Sorted(slices.Values(row.Roots))...), " "))
	}
	same("versions", []string{
		"1.0.0 1.1.0 2.0.0 //deleted:deleted //lib/a:a //lib/b:b //prod:tf", "1.0.0 2.0.0 2.0.0 //library:library",
	}, rows)

	w.move("library", "common")
	w.replace("prod/call.tf", "../library", "../common")
	w.move("prod", "live")
	w.move("lib", "modules")
	w.remove("deleted")
	w.write("added/versions.tf", needs("widget", "~> 1.0"))
	same("moved", []locktarget.Move{{From: "prod", To: "live"}}, w.syncReport(0).Moved) // only the inventory's roots
	same("moved in the next run", []locktarget.Move{}, w.syncReport(0).Moved)
}
