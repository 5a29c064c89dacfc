package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/toolfile"
	"rules_tf_mirror/tools/internal/support/hub"
)

// The names that the installer takes where rules_tf has the usual ones.
const (
	otherHubName    = "tf_mirror"
	otherLockRule   = "tf_mirror_lock"
	otherLockTarget = "mirror_lock"
)

// imports returns the repositories of a use_repo call, by their names in the workspace.
func imports(c call) map[string]string {
	found := map[string]string{}
	for _, argument := range c.Call.List {
		if named, ok := argument.(*build.AssignExpr); ok {
			found[identifier(named.LHS)] = stringValue(named.RHS)
		} else if name := stringValue(argument); name != "" {
			found[name] = name
		}
	}
	return found
}

// importedHub returns the name under which the workspace imports our hub, or "".
func (m module) importedHub() string {
	for _, usage := range m.usages(providersExtension) {
		for _, c := range (module{usage.file}).calls("use_repo") {
			if identifier(c.argument(0, "extension_proxy")) != usage.variable {
				continue
			}
			for name, repository := range imports(c) {
				if repository == hub.DefaultName {
					return name
				}
			}
		}
	}
	return ""
}

// hubName returns the name that our hub has, or will get.
func (m module) hubName() string {
	if name := m.importedHub(); name != "" {
		return name
	}
	if slices.ContainsFunc(m.calls("use_repo"), func(c call) bool { return imports(c)[hub.DefaultName] != "" }) {
		return otherHubName
	}
	return hub.DefaultName
}

// importHub adds the use_repo call for the extension's variable in a file, unless the workspace has one.
func (m module) importHub(file starlark, variable string) {
	if m.importedHub() != "" {
		return
	}
	name := m.hubName()
	if name == hub.DefaultName {
		file.add(fmt.Sprintf("use_repo(%s, %q)", variable, name))
	} else {
		file.add(fmt.Sprintf("use_repo(%s, %s = %q)", variable, name, hub.DefaultName))
	}
	file.addParagraph(fmt.Sprintf(`register_toolchains("@%s//:all")`, name))
}

// rulesTFChoices returns the tool and version of each download tag of rules_tf, whose extension has the same name as ours.
func (m module) rulesTFChoices() (choices []toolfile.Choice) {
	for _, usage := range m.calls("use_extension") {
		isOurs := stringValue(usage.argument(0, "extension_bzl_file")) == m.extensionsFile()
		if isOurs || stringValue(usage.argument(1, "extension_name")) != providersExtension {
			continue
		}
		for _, tag := range (module{usage.file}).calls(usage.variable + ".download") {
			c := toolfile.Choice{File: tag.file.name, Tool: provider.Terraform, Version: stringValue(tag.file.resolve(tag.Attr("version")))}
			if identifier(tag.file.resolve(tag.Attr("use_tofu"))) == "True" {
				c.Tool = provider.OpenTofu
			}
			choices = append(choices, c)
		}
	}
	return choices
}

// lockSymbol returns what the file calls our lock rule, or will call it. A fork of rules_tf has a rule of the same name.
func (p topPackage) lockSymbol() string {
	if from := p.loadedFrom(lockRule); strings.HasPrefix(from, "@rules_tf//") || strings.HasSuffix(from, "//tf:def.bzl") {
		return otherLockRule
	}
	return lockRule
}

// namedLockTarget returns lock_target of tf.download, or "".
func (m module) namedLockTarget() string {
	return m.downloadWith("lock_target").AttrString("lock_target")
}

// nameLockTarget has messages advise a label, unless the workspace has chosen one.
func (m module) nameLockTarget(label string) {
	if tag := m.downloadWith("lock_target"); tag.Attr("lock_target") == nil {
		tag.rewrite(func(r *build.Rule) {
			r.SetAttr("lock_target", quoted(label))
			build.Rewrite(&build.File{Type: build.TypeModule, Stmt: []build.Expr{r.Call}}) // into buildifier's order
		})
		tag.file.changed("set lock_target of %s to %s", tag.Kind(), label)
	}
}

// namesNotes tell of the names that differ from those in the manual.
func namesNotes(w workspace) (notes []string) {
	if name := w.module.hubName(); name != hub.DefaultName {
		notes = append(notes, fmt.Sprintf("Other rules provide @%s. To replace them, see docs/targets/from-rules-tf.md. "+
			"Where the manual has that name, use @%s, as in: bazel run @%[2]s//:with_mirror", hub.DefaultName, name))
	}
	if w.top.lockLabel() == "//:"+otherLockTarget {
		notes = append(notes, "Other rules provide //:"+lockTarget+". Where the manual has it, use //:"+otherLockTarget)
	}
	return notes
}
