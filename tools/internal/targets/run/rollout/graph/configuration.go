package graph

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/labels"
)

// Configuration is what flags and rc files have made of a build.
type Configuration struct {
	ID       string            `json:"id"`       // Bazel's checksum of all options; empty before Bazel 8.5
	IsTool   bool              `json:"is_tool"`  // it is an exec configuration, which says little about the user's flags
	Settings map[string]string `json:"settings"` // by flag, those that a rule can read, and the workspace status
	Options  map[string]string `json:"-"`        // by flag, digests of all that ID covers; nil if they are unavailable
}

// Invocation is the `bazel run` that has started this process.
type Invocation struct {
	Configuration
	Probe   string   `json:"probe"` // the label of a target that describes its own configuration
	Flags   []string `json:"flags"` // the settings of these rules, which every build repeats
	Startup []string `json:"-"`     // what selects its server
}

// ReadInvocation reads the files of //tf:roots, before the user's startup flags are added.
func (b *Bazel) ReadInvocation(description, status string) (*Invocation, error) {
	invocation, err := readDescription(description, status)
	if err != nil {
		return nil, err
	}
	invocation.Startup = slices.Clone(b.Startup)
	return invocation, nil
}

const statusFlag = "--workspace_status_command"

// readDescription reads what describe_configuration of configuration.bzl has written.
func readDescription(description, status string) (*Invocation, error) {
	text, err := os.ReadFile(description)
	if err != nil {
		return nil, err
	}
	i := &Invocation{Settings: map[string]string{}}
	if err := json.Unmarshal(text, i); err != nil {
		return nil, fmt.Errorf("invalid %s: %w", description, err)
	}
	if text, err = os.ReadFile(status); err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), " "); {
		case key == "BUILD_EMBED_LABEL":
			i.Settings["--embed_label"] = value
		case strings.HasPrefix(key, "STABLE_"):
			i.Settings[statusFlag+" ("+key+")"] = value
		}
	}
	return i, nil
}

// probe returns the configuration that a build gets. It queries the options only if they can be compared with those of the invocation.
func (b *Bazel) probe(ctx context.Context, invocation *Invocation) (c Configuration, err error) {
	var log bytes.Buffer
	quiet := *b
	quiet.Stderr = &log
	built, err := quiet.Runner.Build(ctx, []string{invocation.Probe})
	if err != nil {
		return c, fmt.Errorf("%w\n%s", err, &log)
	}
	name := labels.Parse(invocation.Probe).Target
	description, status := built.Named(name+".configuration.json"), built.Named(name+".status.txt")
	if description == "" || status == "" {
		return c, errors.New("cannot build " + invocation.Probe + ":\n" + log.String())
	}
	described, err := readDescription(description, status)
	if err != nil {
		return c, err
	}
	c = described.Configuration
	if c.Options = invocation.Options; c.Options != nil && c.ID != invocation.ID {
		c.Options = b.Options(ctx, c.ID)
	}
	return c, nil
}
