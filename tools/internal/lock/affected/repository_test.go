package affected

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/lock/tgunits"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// repository is a Git checkout whose first commit is the base.
type repository struct {
	*testing.T
	dir     string
	ignore  []string
	environ process.Env
}

// linkTo begins the text of a file that is a symbolic link, and gone is that of a file to delete.
const linkTo, gone = "-> ", "\x00"

type texts = map[string]string

func newRepository(t *testing.T, files texts) *repository {
	t.Helper()
	r := &repository{T: t, dir: fsutil.RealPath(t.TempDir())}
	r.git("init")
	r.write(texts{"MODULE.bazel": "", "BUILD.bazel": "", ".gitignore": ".terraform*\n.terragrunt-*\n*.tfstate*\n"})
	r.write(files)
	r.commit()
	return r
}

func (r *repository) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *repository) git(args ...string) {
	r.Helper()
	_, err := git.Runner{Dir: r.dir}.Run(r.Context(), args...)
	r.must(err)
}

func (r *repository) commit() {
	r.git("add", "-A")
	r.git("commit", "--allow-empty", "-m", "edit")
}

func (r *repository) write(files texts) {
	r.Helper()
	for name, text := range files {
		file := filepath.Join(r.dir, name)
		r.must(os.RemoveAll(file))
		if target, isLink := strings.CutPrefix(text, linkTo); isLink {
			r.must(os.MkdirAll(filepath.Dir(file), 0o755))
			if err := os.Symlink(target, file); err != nil {
				r.Skip("needs symbolic links:", err)
			}
		} else if text != gone {
			r.must(fsutil.Save(file, text))
		}
	}
}

func (r *repository) find(base string) (*Selection, error) {
	r.Helper()
	required := buildtree.Requirements{Patterns: buildtree.Patterns{"."}}
	o := buildtree.Options{Dir: r.dir, Tool: provider.Terraform, OnlyFor: &required}
	tree, err := buildtree.Load(r.Context(), o, &buildtree.Findings{})
	r.must(err)
	tree, _ = tree.ForLocking(required)
	units := tgunits.Options{Patterns: required.Patterns}
	return Find(r.Context(), Options{Tree: tree, Units: units, Base: base, Ignore: r.ignore, Environ: r.environ})
}

// list returns all selected directories in their order, with the warnings and the deleted directories.
func (r *repository) list(base string) (listed []Directory, warnings, deleted []string) {
	r.Helper()
	s, err := r.find(base)
	r.must(err)
	listed, warnings = s.List(func(string) int { return 0 })
	return listed, warnings, s.Deleted
}

func names(listed []Directory) string {
	return strings.Join(xslices.Map(listed, func(d Directory) string { return d.Directory }), " ")
}

// edit is a change of a repository, and the directories that it has to select.
type edit struct {
	files string // their names. One that exists gets another line, and any other is added. A minus sign deletes it
	want  string
}

// expect makes each edit in turn, in Git's index too, and undoes it.
func (r *repository) expect(edits ...edit) {
	r.Helper()
	for _, e := range edits {
		for name := range strings.FieldsSeq(e.files) {
			if deleted, isDeleted := strings.CutPrefix(name, "-"); isDeleted {
				r.write(texts{deleted: gone})
			} else {
				r.write(texts{name: fsutil.Load(filepath.Join(r.dir, name)) + "\n"})
			}
		}
		r.git("add", "-A")
		if listed, _, _ := r.list("HEAD"); names(listed) != e.want {
			r.Errorf("%s: got %+v, want %q", e.files, listed, e.want)
		}
		r.git("reset", "--hard")
	}
}

func backend(key string) string {
	return fmt.Sprintf("terraform {\n  backend \"s3\" {\n    bucket = \"states\"\n    key = %q\n  }\n}\n", key)
}

func readsState(config string) string {
	return "data \"terraform_remote_state\" \"it\" {\n  backend = \"s3\"\n  config = " + config + "\n}\n"
}

func readsKey(key string) string {
	return readsState(fmt.Sprintf(`{ bucket = "states", key = %q }`, key))
}

func calls(source string) string {
	return fmt.Sprintf("module %q {\n  source = %q\n}\n", path.Base(source), source)
}

func gives(expression string) string { return "output \"v\" { value = " + expression + " }\n" }

func unit(source string, lines ...string) string {
	return fmt.Sprintf("terraform {\n  source = %q\n}\n%s\n", source, strings.Join(lines, "\n"))
}
