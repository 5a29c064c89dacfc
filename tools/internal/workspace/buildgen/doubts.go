package buildgen

import (
	"fmt"
	"io/fs"
	"os"
	"slices"

	"rules_tf_mirror/tools/internal/model/environment"
)

// reviewEnvironments warns where a directive gives an environment other values than its files suggest.
func reviewEnvironments(t *tree, roots []*root, values valueReader, findings *Findings) {
	onDisk := diskLister(t)
	overridden, omitted := map[string][]string{}, map[string][]string{}
	for _, r := range roots {
		if r.environment == nil {
			continue
		}
		for _, file := range r.environment.Omitted(onDisk) {
			omitted[file] = append(omitted[file], r.label())
		}
		for name := range r.environment.Variables {
			if file := overriddenFile(r, name, values); file != "" && r.isEditable(environment.VariablesAttribute) {
				overridden[name] = append(overridden[name], file)
			}
		}
	}
	for name, files := range overridden {
		findings.warn("tfvars=%s of %s overrides another value in %s. Remove it from the directive or from the files",
			name, environment.ShortKeyword, findings.list(files))
	}
	for file, labels := range omitted {
		cause, fix := "is excluded", "Remove the exclusion"
		if t.isIgnored(file) {
			cause, fix = "is ignored by Git", "Commit it with `git add -f`, or pass it with -var-file or -backend-config"
		}
		findings.warn("%s matches %s but %s, so the plans of %s lack its values. %s",
			file, environment.ShortKeyword, cause, findings.list(labels), fix)
	}
}

// rejectOversizedValues reports the variable files that a plan would refuse for their size.
func rejectOversizedValues(roots []*root, e evaluator, findings *Findings) {
	var files []string
	for _, r := range roots {
		if r.module.isValid() {
			files = append(files, slices.Concat(autoLoaded(r.module), r.describe(e.tree).VarFiles)...)
		}
	}
	for _, file := range sorted(files) {
		if err := e.deployments.ExceededLimit(file); err != nil {
			findings.Errors = append(findings.Errors, fmt.Sprintf("%s: %v", file, err))
		}
	}
}

// overriddenFile returns the file whose value a variable would have without tfvars=, or "" if there is none or it is the same.
func overriddenFile(r *root, variable string, values valueReader) string {
	for _, file := range slices.Backward(slices.Concat(autoLoaded(r.module), r.environment.VarFiles)) {
		if value, isSet := values.read(file)[variable]; isSet && value == r.environment.Variables[variable] {
			return ""
		} else if isSet {
			return file
		}
	}
	return ""
}

// diskLister also lists what is excluded or ignored.
func diskLister(t *tree) environment.Lister {
	type listing struct{ files, dirs []string }
	listings := map[string]listing{}
	return func(dir string) (files, dirs []string) {
		l, isListed := listings[dir]
		if !isListed && fs.ValidPath(dir) {
			entries, _ := os.ReadDir(t.abs(dir)) // a pattern may name a directory that does not exist
			for _, entry := range entries {
				if entry.IsDir() {
					l.dirs = append(l.dirs, entry.Name())
				} else {
					l.files = append(l.files, entry.Name())
				}
			}
			listings[dir] = l
		}
		return l.files, l.dirs
	}
}

// warnOfDefaultWorkspace names the generated roots that read terraform.workspace, and whose workspace nothing settles.
func warnOfDefaultWorkspace(roots []*root, states evaluator, findings *Findings) {
	var labels []string
	for _, r := range roots {
		if !r.module.isValid() || !r.module.read.Deployment.UsesWorkspace || !r.isEditable(environment.WorkspaceAttribute) {
			continue
		}
		// Other steps warn of a default root without attributes.
		isEdited := environment.IsDefaultRoot(r.rule) && !r.isUndeclared() && settingsOf(r.module.config).environments == nil
		if r.environment == nil && !isEdited {
			continue
		}
		root := states.evaluate(r)
		isSettled := root.Workspace != "" || root.Env["TF_WORKSPACE"] != "" || root.UnknownState || namesWorkspace(root.State)
		if !isSettled {
			labels = append(labels, r.label())
		}
	}
	if len(labels) > 0 {
		findings.warn("%s: the configuration reads terraform.workspace, and no workspace is named, so the default one is used. If your "+
			"deployments use others, apply would create everything again. Add workspace=… to %s, or workspace=default if that is right",
			findings.list(labels), environment.ShortKeyword)
	}
}
