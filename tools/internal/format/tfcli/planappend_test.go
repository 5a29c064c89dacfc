package tfcli

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

const encryptedPlan = `{"meta":{"team":"e30="},"encrypted_data":"c2VjcmV0","encryption_version":"v0"}`

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func fileWith(t *testing.T, data []byte) string {
	file := filepath.Join(t.TempDir(), "plan")
	noError(t, os.WriteFile(file, data, 0o600))
	return file
}

// planWith returns a plan with a message, a lock file and a number of configuration files.
func planWith(t *testing.T, message []byte, files int) []byte {
	var data bytes.Buffer
	archive := zip.NewWriter(&data)
	add := func(name string, content []byte) {
		member, err := archive.CreateHeader(&zip.FileHeader{Name: name})
		noError(t, err)
		_, err = member.Write(content)
		noError(t, err)
	}
	add("tfplan", message)
	add(lockMember, []byte("locked"))
	for i := range files {
		add(fmt.Sprintf("tfconfig/m-%d/main.tf", i), nil)
	}
	noError(t, archive.Close())
	return data.Bytes()
}

func TestAddedMembersAreRead(t *testing.T) {
	for name, original := range map[string][]byte{
		"zip": planWith(t, nil, 2), "encrypted": []byte(encryptedPlan), "encrypted, with a newline": []byte(encryptedPlan + "\n"),
	} {
		t.Run(name, func(t *testing.T) {
			file := fileWith(t, original)
			before, err := os.Stat(file)
			noError(t, err)
			noError(t, errors.Join(AddToPlan(file, "a", "old"), AddToPlan(file, "b", `"a":"quoted"`), AddToPlan(file, "a", "new")))
			for member, want := range map[string]string{"a": "new", "b": `"a":"quoted"`, "c": ""} {
				var got string
				if isFound := ReadFromPlan(file, member, &got); got != want || isFound != (want != "") {
					t.Errorf("%s: got %q, %t, want %q", member, got, isFound, want)
				}
			}
			if after, err := os.Stat(file); err != nil || !os.SameFile(before, after) {
				t.Errorf("a copy has replaced the plan: %v", err)
			}
			if data, _ := os.ReadFile(file); !json.Valid(data) && string(PlanLock(file)) != "locked" {
				t.Errorf("the plan is damaged: %q", data)
			}
		})
	}
}

// The directory is longer than the 65 KiB in which a reader looks for the end of an archive.
func TestPlanStaysReadableIfAddingIsCutShort(t *testing.T) {
	f, err := os.OpenFile(fileWith(t, planWith(t, nil, 1500)), os.O_RDWR, 0)
	noError(t, err)
	defer f.Close()
	e, err := extendArchive(f, "mark", []byte("true"))
	noError(t, err)
	const page = 4096
	for _, w := range e.writes {
		for done := 0; done < len(w.data); done += page {
			_, err := f.WriteAt(w.data[done:min(done+page, len(w.data))], w.offset+int64(done))
			noError(t, err)
			if got := string(PlanLock(f.Name())); got != "locked" {
				t.Fatalf("after the page at %d, the lock file is %q", w.offset+int64(done), got)
			}
		}
	}
	archive, err := zip.OpenReader(f.Name())
	noError(t, err)
	defer archive.Close()
	if text, err := fs.ReadFile(archive, "mark"); string(text) != "true" || len(archive.File) != 1503 {
		t.Errorf("got %q, %v and %d members", text, err, len(archive.File))
	}
}

func TestFailedAddingLeavesThePlanAsItWas(t *testing.T) {
	f, err := os.OpenFile(fileWith(t, []byte(encryptedPlan)), os.O_RDWR, 0)
	noError(t, err)
	defer f.Close()
	e, err := extendObject(f, "mark", []byte("true"))
	noError(t, err)
	e.writes = append(e.writes, write{offset: -1})
	err = e.writeTo(f)
	if got, _ := os.ReadFile(f.Name()); err == nil || string(got) != encryptedPlan {
		t.Errorf("got %v and %s", err, got)
	}
}

func TestNothingIsAddedToAnotherFile(t *testing.T) {
	for _, original := range [][]byte{nil, []byte(`{"version": 4}`), append(planWith(t, nil, 0), '\n')} {
		file := fileWith(t, original)
		err := AddToPlan(file, "mark", true)
		if got, _ := os.ReadFile(file); !errors.Is(err, errPlanLayout) || !bytes.Equal(got, original) {
			t.Errorf("%q: got %v and %q", original, err, got)
		}
	}
}
