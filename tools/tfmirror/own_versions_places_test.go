package main

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
)

// moveToSections moves the blocks of some directories into a new top file, as a user may.
func (w *team) moveToSections(dirs ...string) {
	top := tfversions.File{}
	for _, dir := range dirs {
		top[dir] = w.recordOf(dir)
		top[dir].Role = tfversions.Directory
		w.remove(versionsOfDir(dir))
	}
	w.write(tfversions.FileName, string(top.Format(provider.Terraform)))
}

// restoreAsAdvised runs the `git restore` of a message, in a subdirectory.
func (w *team) restoreAsAdvised(message string) {
	w.Helper()
	command := regexp.MustCompile(`git (restore .*)`).FindStringSubmatch(message)
	if command == nil {
		w.Fatalf("no command in:\n%s", message)
	}
	w.git(append([]string{"-C", "dev"}, strings.Fields(command[1])...)...)
}

// addAsAdvised adds the indented lines of a message to the versions files that it names, or to their sections.
func (w *team) addAsAdvised(message string) {
	w.Helper()
	pattern := regexp.MustCompile(`(?:the section (\w+ ".*") of )?(\S*locked\.tfversions):\n((?:    .*\n)+)`)
	advice := pattern.FindAllStringSubmatch(message, -1)
	if advice == nil {
		w.Fatalf("nothing to add in:\n%s", message)
	}
	for _, parts := range advice {
		if section, file, lines := parts[1], parts[2], parts[3]; section != "" {
			w.replace(file, section+" {\n", section+" {\n"+lines)
		} else {
			w.write(file, w.read(file)+lines)
		}
	}
}

func TestAdvisedSectionSurvivesAGenerator(t *testing.T) {
	w := newAheadTeam(t)
	file := w.read(versionsOfDir("dev"))
	w.remove(versionsOfDir("dev"))
	section := regexp.MustCompile(`directory "dev" \{\n`).FindString(w.lock(codeInput))
	w.write(tfversions.FileName, section+file+"}\n")
	w.expectChanges(w.relock("--json"))
	w.expectSame("dev has a file", "", w.read(versionsOfDir("dev")))
	w.expectBoth(versionOfEnvironment)
	w.gate(0)
}

func TestDeletedFileIsNotReplacedByASection(t *testing.T) {
	w := newAheadTeam(t)
	w.write("module/main.tf", needs("widget", "~> 1.0"))
	w.lockAndCommit()
	w.write("module/variables.tf", "variable \"name\" {}\n")
	w.remove(versionsOfDir("module"))
	w.expectNothingWritten("--deleted=module")
	w.relock("--deleted=module")
	w.expectSame("role", tfversions.Directory, w.recordOf("module").Role)
}

func TestDeletionOfAVersionsFileIsReportedAsSuch(t *testing.T) {
	w := newAheadTeam(t)
	w.remove("prod/net.tf")
	w.write("prod/main.tf", localBackend)
	w.expectMentions(w.lock(0, "--prune", "--dry-run"), map[string]int{"would delete " + prodVersions: 1, "write " + prodVersions: 0})
	w.expectMentions(w.relock("--prune"), map[string]int{"deleted " + prodVersions: 1, "wrote " + prodVersions: 0})
}

func TestDeletedVersionsFileIsNotReplaced(t *testing.T) {
	w := newAheadTeam(t)
	w.git("rm", versionsOfDir("dev"))
	w.lock(codeDifference, "--check")
	w.sync(codeInput)
	refusal := w.lock(codeInput)
	w.expectSame("status after the refusal", "D  "+versionsOfDir("dev"), w.git("status", "--short"))
	w.restoreAsAdvised(refusal)
	w.expectClean()

	w.remove(versionsOfDir("dev"))
	w.relock("--deleted=dev")
	w.expectBoth(map[string]string{"dev": "1.0.0", "prod": "1.0.0"})
	w.gate(codeDifference)
}

func TestDeletedProvidersFileIsOnlyNeededForHandWrittenEntries(t *testing.T) {
	w := newAheadTeam(t)
	w.remove("providers.json")
	w.expectChanges(w.lock(0, "--json"))
	w.expectClean()

	w.publish("gadget", "1.0.0")
	w.write("providers.json", strings.Replace(w.read("providers.json"), "[", `["`+sourceNamed("gadget")+`:~> 1.0",`, 1))
	w.lockAndCommit()
	w.remove("providers.json")
	refusal := w.lockWithoutRecording(codeInput)
	w.expectSame("changes after the refusal", "providers.json", w.git("diff", "--name-only"))
	w.restoreAsAdvised(refusal)
	w.expectClean()

	w.write("providers.json", "[]")
	w.relock()
	w.expectMirror("widget/1.0.0", "widget/1.1.0")
	w.expectBoth(versionOfEnvironment)
}

func TestDirectoryThatChangesRolesKeepsItsVersionsAndID(t *testing.T) {
	w := newAheadTeam(t)
	w.write("library/main.tf", needs("widget", "~> 1.0"))
	w.lockAndCommit("--upgrade="+sourceNamed("widget")+":1.1.0", "--root=//library")
	want := w.recordOf("library")
	expectRole := func(role tfversions.Role) {
		w.Helper()
		w.expectChanges(w.relock("--json"))
		want.Role = role
		w.expectSame("record", want, w.recordOf("library"))
		w.expectSame("has a file", role == tfversions.InOwnFile, w.read(versionsOfDir("library")) != "")
		w.expectSame("there is a top file", role != tfversions.InOwnFile, w.read(tfversions.FileName) != "")
		w.expectChanges(w.gate(0, "--json"))
		w.commit()
	}
	for _, leave := range []func(){func() { w.remove("dev/call.tf") }, func() { w.write("library/backend.tf", localBackend) }} {
		w.write("dev/call.tf", callLibrary)
		expectRole(tfversions.SharedModule)
		leave()
		expectRole(tfversions.InOwnFile)
	}
	w.expectBoth(versionOfEnvironment)
}

func TestDirectoryWithAFileAndASection(t *testing.T) {
	w := newAheadTeam(t)
	file := w.read(versionsOfDir("prod"))
	w.moveToSections("prod")
	w.write(versionsOfDir("prod"), file)
	w.lock(codeDifference, "--check")
	w.relock() // the two agree
	w.expectClean()

	w.moveToSections("prod")
	w.write(versionsOfDir("prod"), strings.ReplaceAll(file, "1.0.0", "1.1.0"))
	w.commit()
	w.lock(codeInput, "--check")
	w.lock(codeInput)
	w.expectClean()
	if _, err := (tfversions.Checkout{Dir: w.dir, Top: ".", Tool: provider.Terraform}).Record("prod"); !errors.Is(err,
		tfversions.ErrTwoRecords) {
		t.Errorf("a run gets the error %v", err)
	}
	w.remove(versionsOfDir("prod"))
	w.relock()
	w.expectBoth(versionOfEnvironment)
}

func TestFlagsForADirectoryWithItsOwnFileAreNoError(t *testing.T) {
	t.Parallel()
	for _, setup := range []string{"installer", "sync"} {
		t.Run(setup, func(t *testing.T) {
			w := newTeam(t)
			setups[setup](w)
			w.write("modules/unused/main.tf", needs("widget", "~> 1.0"))
			w.start().setVersion("dev", "1.1.0")
			w.commit()
			w.move("dev", "qa")
			w.move("modules", "attic")
			w.maintain(codeInput, "--moved=dev=qa", "--moved=dev=prod")
			for range 2 {
				w.expectChanges(w.maintain(0, "--json", "--moved=dev=qa", "--moved=modules/unused=attic/unused"))
			}
			w.expectChanges(w.gate(0, "--json", "--moved=dev=qa", "--moved=modules=attic"))
			w.commit()
			w.remove("attic")
			w.expectChanges(w.lock(0, "--json", "--deleted=attic/unused", "--deleted=qa"))
			w.update()
			w.expect("qa", "net:1.1.0 widget:1.1.0")
			w.expect("prod", "net:1.0.0 widget:1.0.0")
		})
	}
}
