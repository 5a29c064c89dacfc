package target

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
)

// ErrContents says that a file of tfvars_contents cannot be the value of its variable.
var ErrContents = errors.New("invalid tfvars_contents")

// IsDeployed reports whether a runfiles path is, or is below, one of Deployed.
func (p *Params) IsDeployed(name string) bool {
	return slices.ContainsFunc(p.Deployed, func(top string) bool {
		rest, found := strings.CutPrefix(name, top)
		return found && (rest == "" || rest[0] == '/')
	})
}

// IsLeftOut reports whether this run neither has nor needs a runfile.
func (p *Params) IsLeftOut(name string) bool { return p.OnlyReadsState && p.IsDeployed(name) }

// DepFiles returns the runfiles paths in tfvars_deps.
func (p *Params) DepFiles() (names []string) {
	p.DepValues(func(name string) string {
		names = append(names, name)
		return name
	})
	return names
}

// DepValues returns the values of tfvars_deps by variable. locate turns a runfiles path into the path that terraform gets.
func (p *Params) DepValues(locate func(name string) string) map[string]cty.Value {
	return mapPaths(p.Deps, locate).AsValueMap()
}

// mapPaths converts a decoded JSON value whose strings are runfiles paths.
func mapPaths(value any, locate func(name string) string) cty.Value {
	switch value := value.(type) {
	case []any:
		elements := xslices.Map(value, func(element any) cty.Value { return mapPaths(element, locate) })
		return cty.TupleVal(elements)
	case map[string]any:
		members := map[string]cty.Value{}
		for key, member := range value {
			members[key] = mapPaths(member, locate)
		}
		return cty.ObjectVal(members)
	}
	return cty.StringVal(locate(fmt.Sprint(value)))
}

// MeasureArtifacts returns a digest for each label in Artifacts: the SHA-256 of a single file, and otherwise a hash of the
// names and the SHA-256 of all files. It is the same on every machine.
func (t *Root) MeasureArtifacts() (map[string]string, error) {
	digests := map[string]string{}
	for label, names := range t.Artifacts {
		sums := map[string]string{}
		for _, name := range names {
			if err := t.addSums(sums, name); err != nil {
				return nil, fmt.Errorf("cannot read %s: %w", label, err)
			}
		}
		digests[label] = digest.Of(sums)
		if len(sums) == 1 && sums[names[0]] != "" {
			digests[label] = sums[names[0]]
		}
	}
	if len(t.BeforeApply) > 0 {
		digests[savedplan.BeforeApplySettings] = t.beforeApplySettings()
	}
	return digests, t.compareTwins()
}

// OnlyForBeforeApply returns the keys of MeasureArtifacts that terraform itself has no use for.
func (p *Params) OnlyForBeforeApply() []string {
	isUsed := map[string]bool{}
	used := slices.Concat(p.Generated, p.DepFiles(), slices.Concat(slices.Collect(maps.Values(p.EnvFiles))...))
	for _, e := range p.Executables {
		used = slices.AppendSeq(used, maps.Values(e.Runfiles))
	}
	for _, name := range used {
		isUsed[name] = true
	}
	labels := []string{savedplan.BeforeApplySettings}
	for label, names := range p.Artifacts {
		if !slices.ContainsFunc(names, func(name string) bool { return isUsed[name] }) {
			labels = append(labels, label)
		}
	}
	return labels
}

// beforeApplySettings covers what a select() can change besides the bytes, such as the registry in the arguments of a push.
func (t *Root) beforeApplySettings() string {
	var settings []any
	for _, e := range t.BeforeApply {
		settings = append(settings, e.Label, e.Args, e.Env)
	}
	return digest.Of(settings...)
}

// addSums hashes a runfile, which may be a directory.
func (t *Root) addSums(sums map[string]string, name string) error {
	top, err := t.Launcher.Runfile(name)
	if err != nil {
		return err
	}
	return fsutil.Walk(top, func(below string, info fs.FileInfo) (err error) {
		if !info.IsDir() {
			sums[path.Join(name, below)], err = t.Sums.SHA256(filepath.Join(top, below))
		}
		return err
	})
}

// writeTexts writes the variable file for tfvars_contents. A run that only reads the state gets an empty one, because whether a
// root is staged depends on its variable files.
func (t *Root) writeTexts() (file string, err error) {
	values := map[string]string{}
	if !t.OnlyReadsState {
		for _, variable := range slices.Sorted(maps.Keys(t.Texts)) {
			if values[variable], err = t.readText(t.Texts[variable]); err != nil {
				return "", fmt.Errorf("%w of %s: variable %q: %w", ErrContents, t.Label, variable, err)
			}
		}
	}
	return t.TextsFile(), fsutil.SaveJSON(t.TextsFile(), values)
}

// TextsFile returns the variable file for tfvars_contents.
func (t *Root) TextsFile() string { return filepath.Join(t.Scratch, "tfvars_contents.tfvars.json") }

func (t *Root) readText(name string) (string, error) {
	file, err := t.Launcher.Runfile(name)
	if err != nil {
		return "", err
	}
	content, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	if !utf8.Valid(content) {
		return "", fmt.Errorf("%s is not UTF-8 text. Pass its path with tfvars_deps instead", strings.TrimPrefix(name, MainRepository+"/"))
	}
	text := strings.TrimPrefix(string(content), "\ufeff")
	if line, found := strings.CutSuffix(text, "\n"); found {
		return strings.TrimSuffix(line, "\r"), nil
	}
	return text, nil
}

// ErrTwins says that a path of a module stands for two different files.
var ErrTwins = errors.New("two different builds have one path")

// Twin is a file of a module that Bazel builds in two configurations. The runfiles have only one of the builds at its path.
type Twin struct {
	Label string    `json:"label"`
	Paths [2]string `json:"paths"` // of links to both builds
}

// compareTwins accepts builds with the same bytes, since it does not matter which of them Bazel keeps.
func (t *Root) compareTwins() error {
	for _, twin := range t.Twins {
		var digests [2]string
		for i, top := range twin.Paths {
			sums := map[string]string{}
			if err := t.addSums(sums, top); err != nil {
				return fmt.Errorf("cannot read %s: %w", twin.Label, err)
			}
			contents := map[string]string{}
			for name, sum := range sums {
				contents[name[len(top):]] = sum
			}
			digests[i] = digest.Of(contents)
		}
		if digests[0] != digests[1] {
			return fmt.Errorf("%w: %s needs %s in two configurations.\nKeep one in the module, and pass the other through tfvars_deps",
				ErrTwins, t.Label, twin.Label)
		}
	}
	return nil
}
