package main

import (
	"encoding/json"
	"fmt"
	"path"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/installed"
)

func TestTableOfEnvironments(t *testing.T) {
	w := newPatternTeam(t)
	w.publish("net", "1.0.0")
	for dir := range strings.FieldsSeq("dev/app dev/db prod/app prod/old") {
		w.root(dir, "widget", "~> 1.0", "net", "~> 1.0")
	}
	w.lock(0)
	w.publish("widget", "1.1.0")
	w.lock(0, "--upgrade", "--root=dev/app", "--root=prod/old")
	w.forbids = func(url string) bool {
		t.Errorf("--table has requested %s", url)
		return true
	}
	describe := func(flags ...string) (lines []string) {
		var report tableJSON
		w.must(json.Unmarshal([]byte(w.lock(0, append(flags, "--table", "--json")...)), &report))
		lines = append(lines, fmt.Sprint(report.Columns))
		for _, row := range report.Rows {
			if row.Kind != "tool" {
				lines = append(lines, fmt.Sprint(path.Base(row.Source), " ", row.Differs, " ", row.Cells))
			}
		}
		return lines
	}
	w.expectSame("a column for each pattern", []string{
		"[{//prod/... [prod/app]} {//dev/... [dev/app dev/db]}]",
		"widget true [[{1.0.0 [prod/app]}] [{1.0.0 [dev/db]} {1.1.0 [dev/app]}]]",
		"aws false [[{1.0.0 [prod/app]}] [{1.0.0 [dev/app dev/db]}]]",
	}, describe("--root=prod", "--root=//dev/...", "--root=-//prod/old"))
	w.expectSame("a column for each group", "[{group 1 [dev/app prod/old]} {group 2 [dev/db prod/app]}]", describe()[0])
	w.expectMentions(w.lock(0, "--table", "--root=dev", "--root=prod/app"), map[string]int{
		"* " + sourceNamed("widget"): 1, "1.0.0, 1.1.0": 1, "  " + sourceNamed("net"): 1,
	})
	w.lock(codeInput, "--table", "--upgrade")
}

type tableJSON struct {
	Columns []struct {
		Name  string
		Roots []string
	}
	Rows []struct {
		Kind, Source string
		Differs      bool
		Cells        [][]struct {
			Version string
			Roots   []string
		}
	}
}

func TestTableHasTheVersionOfTerraform(t *testing.T) {
	w := newPatternTeam(t)
	w.root("dev", "widget", "~> 1.0")
	w.root("prod", "widget", "~> 1.0")
	w.write("prod/.terraform-version", "1.5.7\n")
	w.lockTools("1.10.0 1.5.7")
	for _, flags := range [][]string{{"--table"}, {"--table", "--root=dev", "--root=prod"}} {
		text := strings.Join(strings.Fields(w.lockTools("1.10.0 1.5.7", flags...)), " ")
		w.expectMentions(text, map[string]int{"* terraform 1.10.0 1.5.7 ": 1})
	}
}

func TestVersionNamesTheInstalledCommit(t *testing.T) {
	w := newPatternTeam(t)
	w.root("prod", "widget", "~> 1.0")
	w.expectMentions(w.lock(0, "--version"), map[string]int{"unknown": 1})
	commit := strings.Repeat("d6", 20)
	w.write(installed.Readme, "rules_tf_mirror, at commit `"+commit+"`.\n")
	w.expectMentions(w.lock(0, "--version"), map[string]int{commit: 1})
	w.expectSame("providers.json", "", w.read("providers.json"))
}
