package changeset

import (
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/support/git"
)

// bloblessClone returns a clone without the content of its first commit, in which every timestamp differs from the index.
func bloblessClone(t *testing.T, afterwards string) string {
	if runtime.GOOS == "windows" {
		t.Skip("needs a POSIX shell")
	}
	top, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("sh", "-ec", `
git config --global protocol.file.allow always
git init lib; cd lib; ln -s ../same link; git add .; git commit -m lib; cd ..
git init origin; cd origin; git config uploadpack.allowFilter true; git config uploadpack.allowAnySHA1InWant true
for name in BUILD gone reverted same 'odd "name"' script; do echo "old $name" > "$name"; done
ln -s same link; git submodule add "$HOME/lib"; git add .; git commit -m base
echo new > BUILD; echo new > reverted; git rm gone; git commit -am change
cd ..; git clone --recurse-submodules --filter=blob:none "file://$PWD/origin" clone; cd clone
echo "old reverted" > reverted; chmod +x script; touch -h -t 200001010000 *
`+afterwards)
	cmd.Dir = top
	cmd.Env = append(git.Environ(), "HOME="+top, "GIT_CONFIG_GLOBAL="+top+"/.gitconfig")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return top + "/clone"
}

func TestBloblessClone(t *testing.T) {
	for script, wantText := range map[string]string{"true": "old BUILD\n", "rm -rf ../origin": ""} {
		dir := bloblessClone(t, script)
		d, err := readDiff(t.Context(), dir, "HEAD~")
		if err != nil {
			t.Fatal(err)
		}
		want := map[string]string{dir + "/BUILD": "M", dir + "/gone": git.Deleted, dir + "/script": "M"}
		if diff := cmp.Diff(want, d.status); diff != "" {
			t.Errorf("%s: -want +got:\n%s", script, diff)
		}
		if diff := cmp.Diff([]string{dir + "/lib/link", dir + "/link"}, d.Links); diff != "" {
			t.Errorf("%s: -want +got:\n%s", script, diff)
		}
		if text := d.OldText(t.Context(), dir+"/BUILD"); text != wantText || (d.unread != nil) != (wantText == "") {
			t.Errorf("%s: got %q, %v", script, text, d.unread)
		}
	}
}
