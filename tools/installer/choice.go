package main

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/go-version"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/toolfile"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
)

var errBothTools = errors.New("the repository names both Terraform and OpenTofu")

// choice is the tool and version of a first tf.download.
type choice struct {
	tool    tool
	version string
	note    string // says where each comes from
}

// choose keeps what the team runs today, because another tool or a newer version may write a state that theirs cannot read.
// The options come first, then the repository's files, and then the defaults.
func choose(o options, s survey) (choice, error) {
	versions, err := readVersionFiles(o.dir, s.files)
	if err != nil && o.version == "" {
		return choice{}, fmt.Errorf("cannot read a version file. Fix it, or pass --version: %w", err)
	}
	var evidence []toolfile.Choice
	if s.isNew { // otherwise tf.local has chosen already
		evidence = slices.Concat(versions, toolEvidence(o.dir, s))
	}
	chosen, toolOrigin, err := chooseTool(o, evidence)
	if err != nil {
		return choice{}, err
	}
	number, versionOrigin, err := chooseVersion(o, chosen, chosen.among(versions))
	if err != nil {
		return choice{}, err
	}
	note := fmt.Sprintf("Tool:    %s, %s\nVersion: %s, %s", chosen.name, toolOrigin, number, versionOrigin)
	return choice{tool: chosen, version: number, note: note}, nil
}

func chooseTool(o options, evidence []toolfile.Choice) (chosen tool, origin string, err error) {
	forTerraform, forTofu := terraform.among(evidence), tofu.among(evidence)
	switch {
	case o.tofu:
		return tofu, "from --tofu", nil
	case o.terraform:
		return terraform, "from --terraform", nil
	case len(evidence) == 0:
		return terraform, "the default. For OpenTofu, run this again with --tofu and --version.", nil
	case len(forTofu) == 0:
		return terraform, "from " + listFileNames(forTerraform), nil
	case len(forTerraform) == 0:
		return tofu, "from " + listFileNames(forTofu), nil
	}
	return tool{}, "", fmt.Errorf("%w, so nothing was written.\n    Terraform: %s\n    OpenTofu:  %s\n"+
		"Pass --terraform or --tofu, for the tool that writes your states", errBothTools, listFileNames(forTerraform), listFileNames(forTofu))
}

// chooseVersion takes the file that is nearest to the top, and among equals the oldest version.
func chooseVersion(o options, t tool, files []toolfile.Choice) (number, origin string, err error) {
	if o.version != "" {
		return o.version, "from --version", nil
	}
	const remedy = "To keep the version that you use, run this again with --version."
	if len(files) == 0 {
		return t.defaultVersion, "the default. " + remedy, nil
	}
	best := slices.MinFunc(files, func(a, b toolfile.Choice) int {
		return cmp.Or(cmp.Compare(depth(a), depth(b)), firstVersion(a, t).Compare(firstVersion(b, t)))
	})
	switch {
	case best.Constraint() != "":
		return best.Constraint(), "from " + best.File + otherVersions(best, files), nil
	case best.File == t.versionFile: // such as latest:^1.5 or min-required, which the default may not satisfy
		return "", "", fmt.Errorf("%s names no exact version. Pass the version of %s that you use, such as --version=%s",
			t.versionFile, t.name, t.defaultVersion)
	}
	return t.defaultVersion, fmt.Sprintf("the default, because %s has %q. %s", best.File, best.Version, remedy), nil
}

func otherVersions(chosen toolfile.Choice, files []toolfile.Choice) string {
	others := slices.DeleteFunc(slices.Clone(files), func(c toolfile.Choice) bool { return c.Constraint() == chosen.Constraint() })
	if len(others) == 0 {
		return ""
	}
	return ". It also replaces the version in " + listFileNames(others) + ". To choose another, pass --version."
}

func depth(c toolfile.Choice) int {
	dir, _ := toolfile.DirOf(c.File)
	if !filepath.IsLocal(dir) { // above the workspace
		return 0
	}
	return strings.Count(path.Join("top", dir), "/")
}

var versionNumber = regexp.MustCompile(`\d+(\.\d+)*`)

// firstVersion returns the first version in a file's constraint, or else the tool's default.
func firstVersion(c toolfile.Choice, t tool) *version.Version {
	if found, err := version.NewVersion(versionNumber.FindString(c.Constraint())); err == nil {
		return found
	}
	return version.Must(version.NewVersion(t.defaultVersion))
}

func (t tool) among(choices []toolfile.Choice) []toolfile.Choice {
	return slices.DeleteFunc(slices.Clone(choices), func(c toolfile.Choice) bool { return c.Tool != t.id })
}

func listFileNames(choices []toolfile.Choice) string {
	var names []string
	for _, c := range choices {
		names = append(names, c.File)
	}
	shown, more := printable.Examples(names)
	if more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(shown, ", "), more)
	}
	return strings.Join(shown, ", ")
}

// readVersionFiles reads those at the top even if Git ignores them. The error comes with the choices of the readable files. If the top
// decides, an unreadable file below it, such as a template, is no error.
func readVersionFiles(top string, files []string) ([]toolfile.Choice, error) {
	var dirs []string
	for _, name := range files {
		if dir, ok := toolfile.DirOf(name); ok && dir != "." {
			dirs = append(dirs, dir)
		}
	}
	slices.Sort(dirs)
	choices, problem := toolfile.AtTop(top)
	topDecides := len(choices) > 0
	for _, dir := range slices.Compact(dirs) {
		found, err := toolfile.InDir(top, dir)
		choices = append(choices, found...)
		if !topDecides {
			problem = errors.Join(problem, err)
		}
	}
	return choices, problem
}

// toolEvidence returns the files that show a tool, but no version.
func toolEvidence(top string, s survey) (found []toolfile.Choice) {
	for _, name := range s.files {
		if needsTofu(s, name) {
			found = append(found, toolfile.Choice{File: name, Tool: provider.OpenTofu})
		} else if config.MayBeIncluded(path.Base(name)) {
			if c, ok := toolfile.InTerragruntFile(top, name); ok {
				found = append(found, c)
			}
		}
	}
	for _, name := range s.lockFiles {
		if writer, ok := writerOfLock(fsutil.Load(filepath.Join(top, name))); ok {
			found = append(found, toolfile.Choice{File: name, Tool: writer})
		}
	}
	return found
}

var tofuExtension = regexp.MustCompile(`\.tofu(\.json)?$`)

// needsTofu is false for versions.tofu beside versions.tf, which is how a module supports both tools.
func needsTofu(s survey, name string) bool {
	return tofuExtension.MatchString(name) && !s.has(tofuExtension.ReplaceAllString(name, ".tf$1"))
}

// writerOfLock needs both the header and the hosts: a configuration for OpenTofu may name Terraform's registry, and other programs
// write Terraform's header for either tool.
func writerOfLock(text string) (provider.Tool, bool) {
	if lockfile.IsGenerated([]byte(text)) {
		return "", false
	}
	hasHost := func(t provider.Tool) bool { return strings.Contains(text, `"`+t.DefaultHost()+"/") }
	if strings.Contains(text, `"tofu init"`) || hasHost(provider.OpenTofu) && !hasHost(provider.Terraform) {
		return provider.OpenTofu, true
	}
	return provider.Terraform, strings.Contains(text, `"terraform init"`) || hasHost(provider.Terraform)
}
