package tool

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/gohcl"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
)

// tflintConfig is the part of a .tflint.hcl that decides which rulesets tflint loads. tflint validates the rest.
type tflintConfig struct {
	Settings []struct {
		PluginDir string    `hcl:"plugin_dir,optional"`
		At        hcl.Range `hcl:"plugin_dir,attr_range"`
		Rest      hcl.Body  `hcl:",remain"`
	} `hcl:"config,block"`
	Plugins []plugin `hcl:"plugin,block"`
	Rest    hcl.Body `hcl:",remain"`
}

type plugin struct {
	Name    string    `hcl:"name,label"`
	Enabled bool      `hcl:"enabled,optional"`
	Source  string    `hcl:"source,optional"`
	Version string    `hcl:"version,optional"`
	At      hcl.Range `hcl:",def_range"`
	Rest    hcl.Body  `hcl:",remain"`
}

// Rulesets returns the rulesets to download for a tflint configuration. tflint starts disabled plugins too, so they are
// included; one that cannot be downloaded is only a warning.
func Rulesets(body hcl.Body) (rulesets []fact.Tool, warnings []string, err error) {
	var config tflintConfig
	if diags := gohcl.DecodeBody(body, nil, &config); diags.HasErrors() {
		return nil, nil, diags
	}
	for _, s := range config.Settings {
		if s.PluginDir != "" {
			return nil, nil, fmt.Errorf("%s:%d: remove plugin_dir: it would hide the rulesets that Bazel downloads.\n"+
				"Publish a custom ruleset as a GitHub release, and set its source and version", s.At.Filename, s.At.Start.Line)
		}
	}
	for i, p := range config.Plugins {
		replaced := slices.ContainsFunc(config.Plugins[i+1:], func(later plugin) bool { return later.Name == p.Name })
		if bundled := p.Name == "terraform" && p.Source == "" && p.Version == ""; bundled || replaced {
			continue
		}
		switch ruleset, problem := p.ruleset(); {
		case problem == nil:
			rulesets = append(rulesets, ruleset)
		case p.Enabled:
			err = errors.Join(err, problem)
		default:
			warnings = append(warnings, problem.Error()+"\nOr remove the block: tflint fails without the plugin even if it is disabled")
		}
	}
	return rulesets, warnings, err
}

func (p plugin) ruleset() (fact.Tool, error) {
	repository, onGitHub := strings.CutPrefix(p.Source, "github.com/")
	name := "tflint-ruleset/" + repository
	v, err := provider.ParseVersion(p.Version)
	if onGitHub && rulesetName.MatchString(name) && strings.HasSuffix(name, "/tflint-ruleset-"+p.Name) &&
		err == nil && v.String() == p.Version {
		return fact.Tool{Name: name, Version: p.Version}, nil
	}
	return fact.Tool{}, fmt.Errorf("%s:%d: plugin %q must name a GitHub release for Bazel to download.\n"+
		"Found source = %q, version = %q. Expected, with an exact version:\n"+
		"    source  = \"github.com/terraform-linters/tflint-ruleset-%[3]s\"\n    version = \"1.2.3\"",
		p.At.Filename, p.At.Start.Line, p.Name, p.Source, p.Version)
}
