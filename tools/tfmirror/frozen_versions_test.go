package main

import (
	"strings"
	"testing"
)

func TestFrozenVersionsFiles(t *testing.T) {
	w := newTeam(t)
	w.publishWidgetAndNet("1.0.0", "2.0.0", "3.0.0")
	w.thaw("generation_19")
	w.expect("dev", "net:2.0.0 widget:2.0.0")
	w.expect("prod", "net:1.0.0 widget:1.0.0")
	w.expect("two", "new:2.0.0 old:1.0.0")
	w.expect("hashed", "widget:1.0.0") // in a section of the top file
	w.expectUnit(devUnit, ">= 1.0", "2.0.0")
	w.expectUnit(prodUnit, ">= 1.0", "1.0.0")
	w.expectNothingToLock()
	w.expectKept(map[string]string{"emptied": "2.0.0"})

	w.root("emptied", "net", ">= 1.0", "widget", ">= 1.0")
	w.relock()
	w.expect("emptied", "net:2.0.0 widget:2.0.0")
}

func TestFrozenLocalCalls(t *testing.T) {
	w := newGitTeam(t)
	locked := w.push("second")
	w.repository.Tag("v1.1.0", locked)
	w.publish("widget", "1.0.0")
	w.publish("widget", "1.1.0")
	w.thaw("generation_20")
	w.expectSame("commit of prod", locked, w.commitInFile("prod", sourceAt("main")))
	w.expectNothingToLock()

	merged := w.push("merged")
	for _, file := range []string{"dev/main.tf", "prod/main.tf"} {
		w.write(file, strings.Replace(w.read(file), "../copy", sourceAt("main"), 1))
	}
	w.lock(0)
	for _, dir := range []string{"dev", "prod"} {
		w.expectSame("commit of "+dir, merged, w.commitInFile(dir, sourceAt("main")))
	}
	w.gate(0)
}
