package staging

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// BuiltProvider is a tf_provider.
type BuiltProvider struct {
	Label    string `json:"label"`
	Source   string `json:"source"`
	Version  string `json:"version"`
	Platform string `json:"platform"`
	Binary   string `json:"binary"`
}

// AddBuilt makes built providers packages of the mirror, which take precedence over the others of their sources. It links
// them below a directory.
func (m *Module) AddBuilt(providers []BuiltProvider, dir string) error {
	for _, p := range providers {
		a, err := provider.ParseAddress(p.Source, m.Tool)
		if err != nil {
			return fmt.Errorf("source of %s: %w", p.Label, err)
		}
		version, err := provider.ParseVersion(p.Version)
		if err != nil {
			return fmt.Errorf("version of %s: %w", p.Label, err)
		}
		if other := m.findBuilt(a); other != nil && other.Built.Label == p.Label {
			continue // the same target in another configuration
		} else if other != nil {
			return fmt.Errorf("%s and %s both provide %s. Remove one from built_providers", other.Built.Label, p.Label, a.Short(m.Tool))
		}
		mirror, err := p.link(dir, filepath.Join(a.String(), version.String(), p.Platform, "terraform-provider-"+a.Type))
		if err != nil {
			return err
		}
		m.Mirror.Packages = append(m.Mirror.Packages, stage.Package{
			Source: a.String(), Version: version.String(), Built: &stage.BuiltPackage{Label: p.Label, Mirror: mirror},
		})
	}
	return nil
}

// link returns a mirror below dir in which the binary has a name. Its path changes with the binary, so nothing that is left
// of another build is ever used.
func (p BuiltProvider) link(dir, name string) (mirror string, err error) {
	binary, err := filepath.EvalSymlinks(p.Binary)
	if err != nil {
		return "", err
	}
	if strings.HasPrefix(p.Platform, "windows") {
		name += ".exe"
	} else if info, err := os.Stat(binary); err == nil && info.Mode()&0o111 == 0 && runtime.GOOS != "windows" {
		return "", fmt.Errorf("the binary of %s is not executable. Run chmod +x on it", p.Label)
	}
	if mirror, err = filepath.Abs(filepath.Join(dir, digest.Of(name, binary, digest.Stat(binary)))); err != nil {
		return "", err
	}
	link := filepath.Join(mirror, name)
	if err := fsutil.Link(binary, link); err != nil && !fsutil.Exists(link) {
		return "", err
	}
	return mirror, nil
}

// findBuilt returns the built package of a provider, nil if there is none.
func (m *Module) findBuilt(a provider.Address) *Choice {
	for _, pkg := range m.Mirror.Packages {
		if pkg.IsBuilt() && pkg.Source == a.String() {
			choice := &Choice{Package: pkg}
			choice.Locked.Provider = a
			choice.Locked.Version, _ = provider.ParseVersion(pkg.Version) // AddBuilt has checked it
			return choice
		}
	}
	return nil
}

// acceptBuilt checks a built package against a constraint. A lock file has no say: the repository has only this version.
func (m *Module) acceptBuilt(choice *Choice, c provider.Constraint) (*Choice, error) {
	if !c.Allows(choice.Locked.Version) {
		return nil, fmt.Errorf("%s requires %s %s, and %s has version %s. Change the constraint or that version",
			m.Label, choice.Locked.Provider.Short(m.Tool), c.Canonical(), choice.Built.Label, choice.Version)
	}
	return choice, nil
}
