package check

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"strings"

	"github.com/hashicorp/hcl/v2/hclparse"

	"rules_tf_mirror/tools/internal/mirror/tool"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

var errNoRuleset = errors.New("a ruleset is missing")

// ownLintConfig returns the file that plain tflint reads in a directory. It is empty if there is none.
func ownLintConfig(dir string) string {
	for _, name := range []string{".tflint.hcl", ".tflint.json"} {
		if file := filepath.Join(dir, name); fsutil.Exists(file) {
			return file
		}
	}
	return ""
}

// tflintSettings returns an argument and a variable. They name the configuration for a directory, and the rulesets, which are beside
// the program as tflint wants them. So is the configuration of the workspace.
func (s *session) tflintSettings(own string) (config, rulesets string) {
	dir := filepath.Dir(s.Program)
	return "--config=" + cmp.Or(own, filepath.Join(dir, "tflint.hcl")), "TFLINT_PLUGIN_DIR=" + dir
}

// checkRulesets fails if a module's own configuration needs a ruleset that the workspace's lacks. tflint would advise --init, which
// cannot help. shown is the path of the file in messages.
func (s *session) checkRulesets(file, shown string) error {
	parser := hclparse.NewParser()
	parse := parser.ParseHCL
	if filepath.Ext(file) == ".json" {
		parse = parser.ParseJSON
	}
	parsed, diags := parse([]byte(fsutil.Load(file)), shown)
	if diags.HasErrors() {
		return diags
	}
	rulesets, _, err := tool.Rulesets(parsed.Body)
	if err != nil {
		return err
	}
	for _, ruleset := range rulesets {
		source := "github.com/" + strings.TrimPrefix(ruleset.Name, "tflint-ruleset/")
		program := filepath.Join(filepath.Dir(s.Program), source, ruleset.Version, path.Base(source))
		if !fsutil.Exists(program) && !fsutil.Exists(program+".exe") {
			return fmt.Errorf("%w for %s.\nAdd this to the file in tflint_config of tf.download, or use the version that is there:\n"+
				"    plugin %q {\n      enabled = false\n      source  = %q\n      version = %q\n    }",
				errNoRuleset, shown, strings.TrimPrefix(path.Base(source), "tflint-ruleset-"), source, ruleset.Version)
		}
	}
	return nil
}

// lintedDirectory returns the directory that the arguments of tflint select. It is empty if there are several.
func lintedDirectory(args []string) string {
	dir := "."
	for i, arg := range args {
		switch value, hasValue := strings.CutPrefix(arg, "--chdir="); {
		case arg == "--recursive":
			return ""
		case hasValue:
			dir = value
		case arg == "--chdir" && i+1 < len(args):
			dir = args[i+1]
		}
	}
	return dir
}
