package ondemand

import "testing"

func TestReasonIsThatOfTheFailedPackage(t *testing.T) {
	const output = "WARNING: Download from https://files.example/m.zip failed\n" +
		"ERROR: An error occurred during the fetch of repository 'widget':\nError in fail: its checksum differs\n"
	failed := repository{name: "widget"}
	for hasOthers, want := range map[bool]string{
		true: "Error in fail: its checksum differs", false: "Download from https://files.example/m.zip failed",
	} {
		if got := reasonIn(partOf(failed, output, hasOthers)); got != want {
			t.Errorf("with other packages %t: got %q, want %q", hasOthers, got, want)
		}
	}
}
