package fetch

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
)

const platform = runtime.GOOS + "_" + runtime.GOARCH

// ErrUnavailable says that something cannot be downloaded.
var ErrUnavailable = errors.New("unavailable")

// pin is what a variable names: a release of a tool, or a mirror of providers.
type pin struct {
	variable      string
	tool, version string
	providers     []entry
	onlyIfNamed   bool // too large for every run of the tests
	// substitute, if not nil, finds the tool elsewhere when its download is unavailable.
	substitute func(ctx context.Context, version string) (string, error)
}

type entry struct {
	Source  string `json:"source"`
	Version string `json:"version"`
}

// cachePath returns the pin's path in the cache, which changes with every version.
func (p pin) cachePath() string {
	if p.tool == "" {
		return fmt.Sprintf("providers-%.8x", sha256.Sum256(fmt.Append(nil, p.providers)))
	}
	return filepath.Join(p.tool+"-"+p.version, executableName(p.tool))
}

func executableName(tool string) string {
	if runtime.GOOS == "windows" {
		return tool + ".exe"
	}
	return tool
}

// selectPins returns the pins of the named variables, or the default ones, except those that are set.
func selectPins(all []pin, names []string, getenv func(string) string) ([]pin, error) {
	for _, name := range names {
		if !slices.ContainsFunc(all, func(p pin) bool { return p.variable == name }) {
			return nil, fmt.Errorf("unknown variable %q; docs/contributing/testing.md lists those that can be downloaded", name)
		}
	}
	var selected []pin
	for _, p := range all {
		isWanted := slices.Contains(names, p.variable)
		if len(names) == 0 {
			isWanted = !p.onlyIfNamed
		}
		if isWanted && getenv(p.variable) == "" {
			selected = append(selected, p)
		}
	}
	return selected, nil
}

type fetcher struct {
	cache   string
	client  *http.Client
	require bool     // an unavailable download is an error
	toolKey string   // path of a public key that replaces the publishers'
	env     []string // more variables for tfmirror
}

// fetchAll writes a NAME=path line for each pin that is available.
func (f fetcher) fetchAll(ctx context.Context, wanted []pin, out io.Writer) error {
	for _, p := range wanted {
		switch path, err := f.locate(ctx, p); {
		case err == nil:
			fmt.Fprintf(out, "%s=%s\n", p.variable, path)
		case errors.Is(err, ErrUnavailable) && !f.require:
			log.Printf("%s: %v", p.variable, err)
		default:
			return fmt.Errorf("%s: %w", p.variable, err)
		}
	}
	return ctx.Err()
}

// locate returns the path of a pin, or of its substitute.
func (f fetcher) locate(ctx context.Context, p pin) (string, error) {
	path := filepath.Join(f.cache, platform, p.cachePath())
	err := f.fetch(ctx, p, path)
	if !errors.Is(err, ErrUnavailable) || f.require || p.substitute == nil {
		return path, err
	}
	path, errSubstitute := p.substitute(ctx, p.version)
	if errSubstitute != nil {
		return "", fmt.Errorf("%w; %w", err, errSubstitute)
	}
	return path, nil
}

var announceCompilation = sync.OnceFunc(func() {
	log.Print("the first download also compiles tfmirror, which verifies it; that takes a few minutes")
})

// fetch creates path unless it exists. It appears complete or not at all.
func (f fetcher) fetch(ctx context.Context, p pin, path string) error {
	if exists(path) {
		return nil
	}
	log.Printf("downloading %s", p.cachePath())
	announceCompilation()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	work, err := os.MkdirTemp(f.cache, "download-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	download := f.downloadTool
	if p.tool == "" {
		download = f.downloadProviders
	}
	result, err := download(ctx, p, work)
	if err != nil {
		return err
	}
	if err := os.Rename(result, path); err != nil && !exists(path) { // a concurrent run may have been faster
		return err
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
