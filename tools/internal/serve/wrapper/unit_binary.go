package wrapper

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/onpath"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// with_mirror sets TG_TF_PATH, which wins over a unit's terraform_binary. Terraform in place of OpenTofu would ignore the *.tofu files,
// and destroy their resources. And terraform_binary may name a team's script that selects the account or the workspace.

// TerragruntTool is Terragrunt's variable for the program that it runs.
const TerragruntTool = "TG_TF_PATH"

// TerragruntToolFlag is the variable in which the shim passes on the value of Terragrunt's --tf-path.
const TerragruntToolFlag = "TFMIRROR_TERRAGRUNT_TF_PATH"

// TerragruntConfig is the variable in which the shim passes on tgcache.Command.ConfigFile.
const TerragruntConfig = "TFMIRROR_TERRAGRUNT_CONFIG"

// ErrOtherBinary stops a command for which plain Terragrunt would start another program.
var ErrOtherBinary = errors.New("the unit's terraform_binary would be overruled")

// checkUnitBinary returns ErrOtherBinary if the Terragrunt unit's terraform_binary names, or may name, another program than the locked
// Terraform. It only warns if Terragrunt may not have started the command. It returns nil if the user has chosen the program with --tf-path
// or TG_TF_PATH, which overrule terraform_binary in plain Terragrunt too.
func checkUnitBinary(c command, place locate.Place) error {
	if c.environ.Get(TerragruntToolFlag) != "" || !onpath.IsOurs(filepath.Dir(c.environ.Get(TerragruntTool))) {
		return nil
	}
	dir := cmp.Or(place.Unit, place.OutputsOf(), place.Dir)
	file := configFileOf(c, dir)
	if file == "" {
		return nil
	}
	everything := filepath.VolumeName(dir) + string(filepath.Separator) // the unit, or a file that it includes, may be outside the checkout
	evaluator := terragrunt.NewEvaluator(everything, nil)
	evaluator.LookupEnv = func(name string) (string, bool) {
		if value, isSet := os.LookupEnv(name); value != c.environ.Get(TerragruntTool) { // plain Terragrunt would not see our own value
			return value, isSet
		}
		return "", false
	}
	binary := evaluator.BinaryIn(file, place.Checkout, c.Tool)
	if !binary.IsOther && !(binary.MayBeHidden && ignoresFiles(c.Tool, place.Dir)) {
		return nil
	}
	hasShim := c.environ.Get(TerragruntDir) != ""
	isOtherTool := binary.IsOther && (binary.Text == string(provider.Terraform) || binary.Text == string(provider.OpenTofu))
	at := "an include of " + fsutil.Relative(place.Checkout, file)
	if binary.IsOther {
		at = fmt.Sprintf("%s:%d", fsutil.Relative(place.Checkout, binary.File), binary.Line)
	}
	choose := "pass Terragrunt --tf-path="
	if !hasShim {
		choose = "set " + TerragruntTool + "="
	}
	switch {
	case isOtherTool:
		return fmt.Errorf("%w: %s names %s, but this repository locks %s.\n"+
			"Run that unit with your own Terragrunt, outside with_mirror and the short commands. "+
			"To switch it to %[4]s, remove the attribute, and rename or convert what only %[3]s can read",
			ErrOtherBinary, at, binary.Text, c.Tool)
	case dir == place.Dir && !hasShim: // the user, or that very program, may have started this command
		if c.line.PlansOrApplies() {
			c.warn("if Terragrunt has started this command, the locked %s runs in place of the terraform_binary at %s. "+
				"To run that program, %sPROGRAM", c.Tool, at, choose)
		}
		return nil
	case !binary.IsOther:
		return fmt.Errorf("%w: %s cannot be evaluated without Terragrunt and may name tofu, and %s would ignore the unit's *.tofu files.\n"+
			"Run a unit of OpenTofu with your own Terragrunt, outside with_mirror and the short commands. "+
			"To run the locked %[3]s without those files, %s%[3]s", ErrOtherBinary, at, c.Tool, choose)
	case binary.Unknown.IsSet():
		return fmt.Errorf("%w: %s may name another program than %s, and cannot be evaluated without Terragrunt.\n"+
			"To run the locked %[3]s, remove the attribute, or %s%[3]s", ErrOtherBinary, at, c.Tool, choose)
	}
	return fmt.Errorf("%w: %s names a script, or another program than %s.\nTo keep a script that starts the %[3]s on PATH, %sSCRIPT. "+
		"To run the locked %[3]s itself, remove the attribute", ErrOtherBinary, at, c.Tool, choose)
}

// configFileOf returns the file from which Terragrunt has read the unit in dir, or "" if there is none.
func configFileOf(c command, dir string) string {
	chosen, workingDir := c.environ.Get(TerragruntConfig), c.environ.Get(TerragruntDir)
	if workingDir == "" { // the shim was bypassed
		chosen = cmp.Or(c.environ.Get("TG_CONFIG"), c.environ.Get("TERRAGRUNT_CONFIG"))
	} else if filepath.IsAbs(chosen) && dir != fsutil.RealPath(workingDir) && dir != fsutil.RealPath(filepath.Dir(chosen)) { // a dependency
		chosen = ""
	}
	for _, name := range slices.Concat([]string{chosen}, filekind.UnitFiles) {
		if file := fsutil.Absolute(dir, name); name != "" && fsutil.Exists(file) {
			return file
		}
	}
	return ""
}

// ignoresFiles reports whether dir has configuration files that OpenTofu would load but tool would not, such as *.tofu files for Terraform.
func ignoresFiles(tool provider.Tool, dir string) bool {
	return slices.ContainsFunc(fsutil.Names(dir), func(name string) bool {
		return filekind.IsConfiguration(name, provider.OpenTofu) && !filekind.IsConfiguration(name, tool)
	})
}
