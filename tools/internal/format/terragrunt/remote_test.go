package terragrunt

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/textfile"
)

func checkoutWith(t *testing.T, files map[string]string) string {
	top := fsutil.RealPath(t.TempDir())
	for name, text := range files {
		name = filepath.Join(top, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	return top
}

func TestNearestDirectiveSaysWhetherAStackIsListed(t *testing.T) {
	top := checkoutWith(t, map[string]string{
		"BUILD.bazel":      "# tf:terragrunt listed\n",
		"ws/a/BUILD.bazel": "#tf:terragrunt  listed \r\n",
		"ws/a/b/BUILD":     "# tf:terragrunt\n",
		"ws/a/c/BUILD":     "# tf:exclude old\n",
		"ws/d/BUILD":       "# tf:terragrunt false\n# gazelle:tf_terragrunt listed\n",
	})
	for dir, want := range map[string]bool{".": false, "a": true, "a/b": false, "a/c": true, "d": true} {
		if got := IsListed(filepath.Join(top, "ws"), filepath.Join(top, "ws", dir)); got != want {
			t.Errorf("%s: got %t", dir, got)
		}
	}
}

// A template is a stranger's text, so it must reach no more than a unit from a pull request does.
func TestRemoteTemplateHasTheLimitsOfATrackedUnit(t *testing.T) {
	const stack = "unit \"a\" {\nsource = \"git::https://git.acme.test/catalog.git//a\"\npath = \"a\"\n}\n"
	outside := filepath.ToSlash(filepath.Join(checkoutWith(t, map[string]string{"secret": "secret"}), "secret"))
	top := checkoutWith(t, map[string]string{
		"terragrunt.stack.hcl": stack, "tracked": "tracked", "untracked": "secret", "untracked.hcl": "locals { a = \"secret\" }",
		".git/config": "secret", ".terragrunt-stack/a/left": "secret",
	})
	sourceOf := func(expression string) string {
		e := NewEvaluator(top, nil)
		e.Tracked = NewTrackedFiles(top, []string{"tracked"}) // the stack file is new
		e.FindRemote = func(r *Remote) error {
			r.Template = &fact.Template{Files: map[string]string{
				"terragrunt.hcl": "terraform {\nsource = " + expression + "\n}\n",
				"cycle.hcl":      "locals {\na = read_terragrunt_config(\"cycle.hcl\").locals.a\n}\n",
			}}
			return nil
		}
		u, _ := e.PortableUnit(e.Stack(top).Units[0].Dir) // a refused one has no source
		return u.Source.Text
	}
	if got := sourceOf(`file("${get_repo_root()}/tracked")`); !strings.HasSuffix(got, "tracked") {
		t.Fatalf("a tracked file gives %q", got)
	}
	t.Setenv("SECRET", "secret")
	for name, expression := range map[string]string{
		"untracked file":     `file("${get_repo_root()}/untracked")`,
		"relative path":      `file("../../untracked")`,
		"untracked config":   `read_terragrunt_config("../../untracked.hcl").locals.a`,
		"untracked name":     `join("", fileset(get_repo_root(), "untracked*"))`,
		"earlier generation": `file("left")`,
		"Git's directory":    `file("${get_repo_root()}/.git/config")`,
		"outside":            `file("` + outside + `")`,
		"variable":           `get_env("SECRET")`,
		"command":            `run_cmd("echo", "secret")`,
		"cycle":              `read_terragrunt_config("cycle.hcl").locals.a`,
		"nesting":            strings.Repeat("(", textfile.MaxDepth+1) + `"deep"` + strings.Repeat(")", textfile.MaxDepth+1),
	} {
		if got := sourceOf(expression); got != "" {
			t.Errorf("%s: the source is %q", name, got)
		}
	}
}

func TestRemoteStackStaysWithinItsLimits(t *testing.T) {
	block := func(kind, template, path string) string {
		return kind + " \"a\" {\nsource = \"git::https://git.acme.test/catalog.git//" + template + "\"\npath = \"" + path + "\"\n}\n"
	}
	top := checkoutWith(t, map[string]string{"terragrunt.stack.hcl": block("stack", "all", "all")})
	evaluate := func(text func(*Remote) string) Stack {
		e := NewEvaluator(top, nil)
		e.FindRemote = func(r *Remote) error {
			r.Package, r.Template = r.Written, &fact.Template{Files: map[string]string{r.File: text(r)}}
			return nil
		}
		return e.Stack(top)
	}
	for name, text := range map[string]string{"path outside": block("unit", "a", "../../../b"), "itself": block("stack", "all", "b")} {
		if stack := evaluate(func(*Remote) string { return text }); len(stack.Units) != 1 || len(stack.Unread) != 1 {
			t.Errorf("%s: %d units, and %d unread blocks", name, len(stack.Units), len(stack.Unread))
		}
	}
}
