// Package schemacache spares terraform the schemas of resource types that a configuration does not use.
//
// Record saves a provider's schema once. Start runs the provider behind a gRPC proxy, to which terraform attaches through
// TF_REATTACH_PROVIDERS. The proxy responds to schema requests itself and forwards all others unchanged. Live does the
// same for plans, without a recording.
package schemacache

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/support/process"
)

// MinBinarySize is the size in bytes from which a provider is worth recording. Providers with few types are half as large.
const MinBinarySize = 50 << 20

const recordTimeout = 5 * time.Minute

// ErrUnsuitable is the kind of error for a package that is not started at all.
var ErrUnsuitable = errors.New("the schema cache does not apply")

// Record starts a provider in an empty directory and environment, and returns its schema as the content of a schema file. source is
// host/namespace/type, below the unpacked mirror pluginDir. Record returns ErrUnsuitable if the binary is smaller than minBinarySize or
// findIn refuses it, and ErrKilled if the provider is killed or needs over five minutes. It ends the provider, and removes that directory.
func Record(ctx context.Context, pluginDir, source string, minBinarySize int64) ([]byte, error) {
	binary, err := findBinary(pluginDir, source)
	if err != nil {
		return nil, err
	}
	info, err := os.Stat(binary)
	if err != nil {
		return nil, err
	}
	if info.Size() < minBinarySize {
		return nil, fmt.Errorf("%w: the provider is small", ErrUnsuitable)
	}
	scratch, err := os.MkdirTemp(process.TempDir(), "tf-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(scratch)
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	file, err := querySchema(ctx, binary, scratch)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return nil, fmt.Errorf("%w: it sent no schema within %s", ErrKilled, recordTimeout)
	}
	return file, err
}

// querySchema starts a provider with scratch as its home and working directory, returns its encoded schema, and ends it. It returns
// ErrKilled if something else has killed the provider.
func querySchema(ctx context.Context, binary, scratch string) ([]byte, error) {
	p, err := startInstance(ctx, binary, Options{Dir: scratch, Scratch: scratch, Environ: []string{"HOME=" + scratch}})
	if err != nil {
		return nil, err
	}
	defer p.kill()
	s, err := p.schema(ctx)
	if err != nil && p.wasKilled() {
		return nil, fmt.Errorf("%w before it had sent its schema", ErrKilled)
	}
	if err != nil {
		return nil, err
	}
	return s.encode(), nil
}

// findBinary returns the absolute path of a provider's binary for this platform in the unpacked mirror pluginDir. It fails as findIn does.
func findBinary(pluginDir, source string) (string, error) {
	return findIn(pluginDir, path.Join(source, "*", platform), source)
}

const platform = runtime.GOOS + "_" + runtime.GOARCH

// findIn returns the absolute path of the provider's binary in the directories below top that match pattern. It returns ErrUnsuitable on
// Windows, if there is no such binary or more than one, and if Terraform would not accept its name.
func findIn(top, pattern, source string) (string, error) {
	if runtime.GOOS == "windows" {
		return "", fmt.Errorf("%w: providers do not use Unix sockets on Windows", ErrUnsuitable)
	}
	prefix := "terraform-provider-" + path.Base(source)
	names, err := fs.Glob(os.DirFS(top), path.Join(pattern, prefix+"*"))
	if err != nil || len(names) != 1 {
		return "", fmt.Errorf("%w: found %d binaries for %s", ErrUnsuitable, len(names), platform)
	}
	if rest := strings.TrimPrefix(path.Base(names[0]), prefix); rest != "" && rest[0] != '_' && rest[0] != '.' {
		return "", fmt.Errorf("%w: terraform would not run %s", ErrUnsuitable, names[0])
	}
	return filepath.Abs(filepath.Join(top, names[0]))
}
