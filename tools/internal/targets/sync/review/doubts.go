package review

import (
	"fmt"
	"io/fs"
	"os"
	"slices"

	"rules_tf_mirror/tools/internal/format/environment"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/targets/sync/rootset"
)

// reviewEnvironments warns where a directive gives an environment other values than its files suggest.
func reviewEnvironments(t *buildtree.Tree, roots []*rootset.Root, values valueReader, findings *buildtree.Findings) {
	onDisk := diskLister(t)
	overridden, omitted := map[string][]string{}, map[string][]string{}
	for _, r := range roots {
		if r.Environment == nil {
			continue
		}
		for _, file := range r.Environment.Omitted(onDisk) {
			omitted[file] = append(omitted[file], r.Label())
		}
		for name := range r.Environment.Variables {
			if file := overriddenFile(r, name, values); file != "" && r.IsEditable(environment.VariablesAttribute) {
				overridden[name] = append(overridden[name], file)
			}
		}
	}
	for name, files := range overridden {
		findings.Warn("tfvars=%s of %s overrides another value in %s. Remove it from the directive or from the files",
			name, environment.ShortKeyword, findings.List(files))
	}
	for file, labels := range omitted {
		cause, fix := "is excluded", "Remove the exclusion"
		if t.IsIgnored(file) {
			cause, fix = "is ignored by Git", "Commit it with `git add -f`, or pass it with -var-file or -backend-config"
		}
		findings.Warn("%s matches %s but %s, so the plans of %s lack its values. %s",
			file, environment.ShortKeyword, cause, findings.List(labels), fix)
	}
}

// rejectOversizedValues reports the variable files that a plan would refuse for their size.
func rejectOversizedValues(t *buildtree.Tree, roots []*rootset.Root, e rootset.Evaluator, findings *buildtree.Findings) {
	var files []string
	for _, r := range roots {
		if r.Module.IsValid() {
			files = append(files, slices.Concat(autoLoaded(r.Module), r.Describe(t).VarFiles)...)
		}
	}
	for _, file := range buildtree.Sorted(files) {
		if err := e.Deployments.ExceededLimit(file); err != nil {
			findings.Errors = append(findings.Errors, fmt.Sprintf("%s: %v", file, err))
		}
	}
}

// overriddenFile returns the file whose value a variable would have without tfvars=, or "" if there is none or it is the same.
func overriddenFile(r *rootset.Root, variable string, values valueReader) string {
	for _, file := range slices.Backward(slices.Concat(autoLoaded(r.Module), r.Environment.VarFiles)) {
		if value, isSet := values.read(file)[variable]; isSet && value == r.Environment.Variables[variable] {
			return ""
		} else if isSet {
			return file
		}
	}
	return ""
}

// diskLister also lists what is excluded or ignored.
func diskLister(t *buildtree.Tree) environment.Lister {
	type listing struct{ files, dirs []string }
	listings := map[string]listing{}
	return func(dir string) (files, dirs []string) {
		l, isListed := listings[dir]
		if !isListed && fs.ValidPath(dir) {
			entries, _ := os.ReadDir(t.Abs(dir)) // a pattern may name a directory that does not exist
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
func warnOfDefaultWorkspace(roots []*rootset.Root, states rootset.Evaluator, findings *buildtree.Findings) {
	var labels []string
	for _, r := range roots {
		if !r.Module.IsValid() || !r.Module.Read.Deployment.UsesWorkspace || !r.IsEditable(environment.WorkspaceAttribute) {
			continue
		}
		// Other steps warn of a default root without attributes.
		isEdited := environment.IsDefaultRoot(r.Rule) && !r.IsUndeclared() && r.Module.Settings().Environments == nil
		if r.Environment == nil && !isEdited {
			continue
		}
		root := states.Evaluate(r)
		isSettled := root.Workspace != "" || root.Env["TF_WORKSPACE"] != "" || root.UnknownState || rootset.NamesWorkspace(root.State)
		if !isSettled {
			labels = append(labels, r.Label())
		}
	}
	if len(labels) > 0 {
		findings.Warn("%s: the configuration reads terraform.workspace, and no workspace is named, so the default one is used. If your "+
			"deployments use others, apply would create everything again. Add workspace=… to %s, or workspace=default if that is right",
			findings.List(labels), environment.ShortKeyword)
	}
}
