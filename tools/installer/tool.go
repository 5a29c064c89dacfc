package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"
	"github.com/hashicorp/go-version"
)

const (
	providersExtension = "tf_repositories"
	hub                = "tf_toolchains"
)

// tool is Terraform or OpenTofu.
type tool struct {
	name           string
	versionFile    string // of tfenv, tofuenv and tenv
	defaultVersion string
}

var (
	terraform = tool{name: "Terraform", versionFile: ".terraform-version", defaultVersion: "1.15.5"}
	tofu      = tool{name: "OpenTofu", versionFile: ".opentofu-version", defaultVersion: "1.11.14"}
)

// versionFor prefers the version that the repository already uses, since a newer one may upgrade its states.
func (t tool) versionFor(dir string) (string, error) {
	file, err := readDocument(dir, t.versionFile)
	if err != nil {
		return "", err
	}
	text := strings.TrimSpace(file.text)
	if text == "" {
		return t.defaultVersion, nil
	}
	found, err := version.NewSemver(text)
	if err != nil {
		return "", fmt.Errorf("%s names no exact version. Pass the version of %s that you use, such as --version=%s",
			t.versionFile, t.name, t.defaultVersion)
	}
	return found.String(), nil
}

func (m module) downloads() []call { return m.tags(providersExtension, "download") }

// hubImports returns the use_repo calls that import a repository named tf_toolchains.
func (m module) hubImports() []call {
	return slices.DeleteFunc(m.calls("use_repo"), func(c call) bool {
		isPositional := slices.ContainsFunc(c.Call.List, func(argument build.Expr) bool { return stringValue(argument) == hub })
		return !isPositional && c.Attr(hub) == nil
	})
}

// hasForeignHub reports whether other rules, such as rules_tf, own the name tf_toolchains.
func (m module) hasForeignHub() bool {
	return len(m.usages(providersExtension)) == 0 && len(m.hubImports()) > 0
}

// mirrorJSON returns the label of the file that sync maintains, or "" if MODULE.bazel lists the providers.
func (m module) mirrorJSON() string {
	for _, tag := range m.downloads() {
		if label := tag.AttrString("mirror_json"); label != "" {
			return label
		}
	}
	return ""
}

// addTool writes the first tf.download.
func (m module) addTool(o options) error {
	chosen, useTofu := terraform, ""
	if o.tofu {
		chosen, useTofu = tofu, "    use_tofu = True,\n"
	}
	number := o.version
	if number == "" {
		var err error
		if number, err = chosen.versionFor(o.dir); err != nil {
			return err
		}
	}
	serveModules := ""
	if len(m.usages(providersExtension)) == 0 { // in an existing workspace, ref=main would fall back to an older, locked commit
		serveModules = "    serve_modules = True,\n"
	}
	tag := fmt.Sprintf("download(\n    mirror_json = \"//:providers.json\",\n%s%s    version = %q,\n)", serveModules, useTofu, number)
	file, variable := m.addTag(providersExtension, "tf", tag)
	if len(m.hubImports()) == 0 {
		file.add(fmt.Sprintf("use_repo(%s, %q)", variable, hub))
		file.addParagraph(fmt.Sprintf(`register_toolchains("@%s//:all")`, hub))
	}
	file.changed("added %s.download with %s %s", variable, chosen.name, number)
	return nil
}

// updateTool changes only what the options name.
func (m module) updateTool(o options) error {
	usesTofu := m.downloadWith("use_tofu").AttrLiteral("use_tofu") == "True"
	if o.tofu && !usesTofu {
		if o.version == "" && m.downloadWith("version").Attr("version") != nil {
			return fmt.Errorf("the workspace has a version of Terraform. To switch to OpenTofu, also pass its version: --tofu --version=%s",
				tofu.defaultVersion)
		}
		tag := m.downloadWith("use_tofu")
		tag.rewrite(func(r *build.Rule) { r.SetAttr("use_tofu", &build.Ident{Name: "True"}) })
		tag.file.changed("switched to OpenTofu")
	}
	if o.version == "" {
		return nil
	}
	tag := m.downloadWith("version")
	if tag.rewrite(func(r *build.Rule) { r.SetAttr("version", quoted(o.version)) }) {
		tag.file.changed("set the version of %s to %s", tag.Kind(), o.version)
	}
	return nil
}

// downloadWith returns the tf.download that sets an attribute, or else the first one.
func (m module) downloadWith(attribute string) call {
	tags := m.downloads()
	return tags[max(0, slices.IndexFunc(tags, func(tag call) bool { return tag.Attr(attribute) != nil }))]
}
