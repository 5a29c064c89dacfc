package scope

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

// selectAll returns a selection with a root named tf in each package.
func selectAll(t *testing.T, files map[string]string, packages ...string) *Selection {
	s := &Selection{workspace: t.TempDir(), Graph: &graph.Graph{Rules: map[string]*graph.Rule{}}}
	for name, text := range files {
		if err := fsutil.Write(filepath.Join(s.workspace, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, pkg := range packages {
		s.Labels = append(s.Labels, pkg+":tf")
		s.Graph.Rules[pkg+":m"] = &graph.Rule{Label: pkg + ":m", Kind: graph.ModuleKind}
		s.Graph.Rules[pkg+":tf"] = &graph.Rule{
			Label: pkg + ":tf", Kind: graph.RootKind, Inputs: []string{pkg + ":m"},
			Attributes: []graph.Attribute{{Name: "module", Text: pkg + ":m"}},
		}
	}
	s.Graph.Roots = s.Labels
	return s
}

func TestReplacedRootIsRefused(t *testing.T) {
	const old, dev = `tf_root_module(name = "tf", module = ":m")` + "\n", `tf_root_module(name = "dev", module = ":m", tags = ["dev"])`
	mark := environment.Mark{Target: "dev", Attributes: []string{"var_files", "workspace"}}.String() + "\n"
	for text, isRefused := range map[string]bool{
		old + mark + dev: true,
		strings.ReplaceAll(old+mark+dev, "\n", "\r\n"): true,
		"# keep\n" + old + mark + dev:                  false,
		old + dev:                                      false,
	} {
		if err := selectAll(t, map[string]string{"app/BUILD": text}, "//app").CheckRunnable(); (err != nil) != isRefused {
			t.Errorf("%v for:\n%s", err, text)
		}
	}
}

func TestReaders(t *testing.T) {
	reads := func(path string) string {
		return "variable \"path\" {}\ndata \"terraform_remote_state\" \"it\" {\n  backend = \"local\"\n  config = { path = " + path + " }\n}\n"
	}
	s := selectAll(t, map[string]string{
		"net/main.tf": "", "app/main.tf": reads("var.path"), "ordered/main.tf": reads(`"../net/terraform.tfstate"`),
		"unknown/main.tf": reads("var.path"),
	}, "//app", "//net", "//ordered", "//unknown")
	app, ordered := s.Graph.Rules["//app:tf"], s.Graph.Rules["//ordered:tf"]
	app.Attributes = append(app.Attributes, graph.Attribute{Name: "tfvars", Text: `{"path": "../net/terraform.tfstate"}`})
	ordered.Inputs = append(ordered.Inputs, "//net:tf")
	options := config.Options{Tool: provider.Terraform}

	lines, err := s.Unresolved(Criteria{Options: func() (config.Options, error) { return options, nil }})
	if err != nil || len(lines) != 2 || !strings.HasPrefix(lines[0], "unknown/main.tf:2") || !strings.Contains(lines[1], "//app:tf") {
		t.Errorf("unresolved: %q, %v", lines, err)
	}

	s.Labels = []string{"//net:tf"}
	s.reasons = map[string]string{"//net:tf": "changed"}
	s.warnOfReaders(options)
	for label, want := range map[string]bool{"//app:tf": true, "//unknown:tf": true, "//ordered:tf": false} {
		if slices.ContainsFunc(s.Warnings, func(text string) bool { return strings.Contains(text, label) }) != want {
			t.Errorf("%s is named: want %t in %q", label, want, s.Warnings)
		}
	}
}

func TestReadersOfUnknownState(t *testing.T) {
	const reader = "data \"terraform_remote_state\" \"it\" {\n  backend = \"s3\"\n  config = { bucket = \"b\", key = \"net\" }\n}\n"
	s := selectAll(t, map[string]string{
		"net/main.tf": "terraform {\n  backend \"s3\" {}\n}\n", "known/main.tf": "", "app/main.tf": reader, "kept/main.tf": reader,
		"kept/BUILD": "tf_root_module(\n    name = \"tf\",\n    after = [],  # keep\n)\n",
	}, "//app", "//kept", "//known", "//net")
	for changed, isNamed := range map[string]bool{"//net:tf": true, "//known:tf": false} {
		s.Warnings = nil
		s.reasons = map[string]string{changed: "changed"}
		s.warnOfReaders(config.Options{Tool: provider.Terraform})
		if text := strings.Join(s.Warnings, ""); strings.Contains(text, "//app:tf") != isNamed || strings.Contains(text, "//kept:tf") {
			t.Errorf("%s: %q", changed, text)
		}
	}
}

func TestUnusedTags(t *testing.T) {
	for filters, want := range map[string]struct {
		kept, warnings int
		stopsDestroy   bool
	}{
		"-production":  {1, 0, false},
		"-prod":        {2, 1, true},
		"dev,-prod":    {1, 1, true},
		"-manual":      {2, 0, false},
		"manual":       {0, 1, false},
		"-":            {2, 1, true},
		"-dev,-manual": {1, 0, false},
	} {
		s := selectAll(t, nil, "//dev", "//production")
		for _, label := range s.Labels {
			rule := s.Graph.Rules[label]
			rule.Attributes = append(rule.Attributes, graph.Attribute{Name: "tags", List: []string{graph.Package(label)}})
		}
		tags := strings.Split(filters, ",")
		stops := errors.Is(s.CheckExclusions(tags), ErrUnknownTag)
		if err := s.KeepTags(tags); err != nil || len(s.Labels) != want.kept || len(s.Warnings) != want.warnings || stops != want.stopsDestroy {
			t.Errorf("%s: kept %q, warnings %q, stops %t, %v", filters, s.Labels, s.Warnings, stops, err)
		}
	}
}

func TestLookalikeTags(t *testing.T) {
	for pair, stops := range map[[2]string]bool{
		{"-prod", "production"}: true, {"-PRD", "production"}: true, {"-production-eu", "production"}: true, {"-QA", "qa"}: true,
		{"-production", "production"}: false, {"-staging", "production"}: false, {"-prod", "preprod"}: false, {"-prod", "pr"}: false,
	} {
		filter, tag := pair[0], pair[1]
		s := selectAll(t, nil, "//app")
		rule := s.Graph.Rules[s.Labels[0]]
		rule.Attributes = append(rule.Attributes, graph.Attribute{Name: "tags", List: []string{tag}})
		if err := s.CheckLookalikes([]string{filter}); errors.Is(err, ErrUnknownTag) != stops {
			t.Errorf("%s with %s: %v", filter, tag, err)
		}
	}
}

func TestOtherCheckouts(t *testing.T) {
	s := selectAll(t, map[string]string{
		".gitignore": "/tmp/\n", "MODULE.bazel": "", "db/BUILD": "", "tmp/copy/MODULE.bazel": "", "example/MODULE.bazel": "",
	})
	run := git.Runner{Dir: s.workspace}
	for _, command := range []string{"init", "add .", "commit -m a", "worktree add tmp/topic", "clone . tmp/clone"} {
		if _, err := run.Run(t.Context(), strings.Fields(command)...); err != nil {
			t.Fatal(err)
		}
	}
	c := checkouts{workspace: s.workspace, patterns: []string{"//...", "-//tmp/topic/..."}}
	if got := c.worktreePackages(t.Context()); !slices.Equal(got, []string{"tmp/topic/db"}) {
		t.Errorf("deleted packages: %q", got)
	}
	own := []string{"//:tf", "//db:tf", "//example/db:tf", "//tmp/generated:tf"}
	if got := c.dropRoots(t.Context(), append(slices.Clone(own), "//tmp/clone/db:tf", "//tmp/copy:tf")); !slices.Equal(got, own) {
		t.Errorf("roots: %q", got)
	}
	c.patterns = []string{"//tmp/topic/db:all"}
	if got := c.worktreePackages(t.Context()); got != nil {
		t.Errorf("a pattern names the deleted packages %q", got)
	}
	if _, err := run.Run(t.Context(), "worktree", "add", "unignored"); err != nil {
		t.Fatal(err)
	}
	if got := c.worktreePackages(t.Context()); !slices.Equal(got, []string{"unignored/db"}) {
		t.Errorf("deleted packages of a worktree that Git does not ignore: %q", got)
	}
}

func TestEnvironmentWithoutSync(t *testing.T) {
	dev := environment.Mark{Target: "dev", Attributes: []string{"var_files"}}.String() + "\n" + `tf_root_module(name = "renamed")`
	s := selectAll(t, map[string]string{
		"BUILD": "# tf:environments var_files={env}.tfvars workspace={env}\n", ".gitignore": "mine.tfvars",
		"app/BUILD": dev, "app/dev.tfvars": "", "app/staging.tfvars": "", "app/mine.tfvars": "",
		"macro/BUILD": "roots()", "macro/dev.tfvars": "",
	}, "//app", "//macro")
	if _, err := (git.Runner{Dir: s.workspace}).Run(t.Context(), "init"); err != nil {
		t.Fatal(err)
	}
	s.warnOfUnsynced(t.Context(), packagesOf(s.Labels))
	if !slices.Equal(s.unsyncedFiles, []string{"app/staging.tfvars"}) || !strings.Contains(strings.Join(s.Warnings, ""), syncCommand) {
		t.Errorf("files %q, warnings %q", s.unsyncedFiles, s.Warnings)
	}
	failure := errors.New("no such target")
	err := withUnsynced(t.Context(), failure, checkouts{workspace: s.workspace, patterns: []string{"//app:staging"}})
	if !errors.Is(err, failure) || !strings.Contains(err.Error(), syncCommand) {
		t.Errorf("got %v", err)
	}
}
