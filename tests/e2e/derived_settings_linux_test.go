package e2e

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/google/go-cmp/cmp"
)

// A short command derives its settings from the committed files, through tf/private/repositories/hub_settings.bzl. A bundle has those
// that Bazel's targets give the helper. Both are compared as plain JSON, so a new member needs no change here.

// localMembers are the members of the settings that need not be equal. A path leaves out the indices of lists.
var localMembers = []string{
	// Paths of this machine.
	"empty_dir", "mirror.modules.archive", "mirror.packages.stamp", "program", "programs.path", "shell.workspace", "workspace",
	// Where the packages come from. See wantRepositories.
	"mirror.modules.repository", "mirror.packages.repository", "on_demand", "programs.repository", "store",
	// Who reads the settings, and how to renew them.
	"behavior", "shell.bundle", "shell.flags", "shell.short_command",
}

// exportedSettings is bundle.json.
type exportedSettings struct {
	Platform   string
	ToolSHA256 string `json:"tool_sha256"`
	Settings   any
}

// fetchable is a package or a program in the derived settings.
type fetchable struct {
	Repository, SHA256, Missing string
	Package                     struct{ Content string } // of a module
}

// derivedSources says where the derived settings take their packages from.
type derivedSources struct {
	Mirror   struct{ Packages, Modules []fetchable }
	Programs []fetchable
	OnDemand struct{ Tool fetchable } `json:"on_demand"`
	Store    exportedSettings
}

// wantSettingsOfBazel exports a bundle for wantSettingsOf.
func (p *project) wantSettingsOfBazel() (derived string) {
	p.t.Helper()
	bundle := filepath.Join(p.t.TempDir(), "bundle")
	p.pass("run", "@tf_toolchains//:bundle", "--", bundle)
	return p.wantSettingsOf(bundle)
}

// wantSettingsOf compares what the short command with_mirror gives its wrapper with a bundle that the workspace's server has just
// exported. It returns the text of the former.
func (p *project) wantSettingsOf(bundle string) (derived string) {
	p.t.Helper()
	derived = p.paste(".", "BAZEL=false TFMIRROR_REPOSITORY_CACHE='"+p.ws.RepositoryCache+"' "+
		`.rules_tf_mirror/bin/with_mirror sh -c 'cat "$TG_TF_PATH.params.json"'`)
	var want exportedSettings
	var got struct{ Wrapper any }
	var sources struct{ Wrapper derivedSources }
	p.must(json.Unmarshal(readFile(p.t, bundle, "bundle.json"), &want))
	p.must(json.Unmarshal([]byte(derived), &got))
	p.must(json.Unmarshal([]byte(derived), &sources))

	store := sources.Wrapper.Store
	store.Settings, want.Settings = portable(got.Wrapper, ""), portable(want.Settings, "")
	if diff := cmp.Diff(want, store); diff != "" || want.Settings == nil {
		p.t.Errorf("the settings differ (-Bazel +short command):\n%s", diff)
	}
	p.wantRepositories(sources.Wrapper)
	return derived
}

// portable returns a JSON value without localMembers, and without empty lists and objects. Go reads those as it reads null.
func portable(value any, path string) any {
	switch value := value.(type) {
	case map[string]any:
		for name, member := range value {
			if value[name] = portable(member, path+name+"."); slices.Contains(localMembers, path+name) {
				delete(value, name)
			}
		}
		if maps.DeleteFunc(value, func(_ string, member any) bool { return member == nil }); len(value) == 0 {
			return nil
		}
	case []any:
		for i := range value {
			value[i] = portable(value[i], path)
		}
		if len(value) == 0 {
			return nil
		}
	}
	return value
}

// wantRepositories expects each package in the repository that a short command would have Bazel fetch. The export has fetched them all.
func (p *project) wantRepositories(s derivedSources) {
	p.t.Helper()
	stampOf := func(repository string) (stamp fetchable) {
		text, err := os.ReadFile(filepath.Join(p.ws.OutputBase, "external", repository, "package.json"))
		p.must(err)
		p.must(json.Unmarshal(text, &stamp))
		return stamp
	}
	archives := slices.Concat(s.Mirror.Packages, s.Programs)
	if s.Store.ToolSHA256 != "" {
		archives = append(archives, s.OnDemand.Tool)
	}
	for _, a := range archives {
		if a.Missing == "" && stampOf(a.Repository+"_zip").SHA256 != a.SHA256 {
			p.t.Errorf("%s does not have the archive %s", a.Repository, a.SHA256)
		}
	}
	for _, m := range s.Mirror.Modules {
		if stampOf(m.Repository).Package != m.Package {
			p.t.Errorf("%s does not have the module %s", m.Repository, m.Package.Content)
		}
	}
}
