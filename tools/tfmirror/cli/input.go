package cli

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/bazelrc"
	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/client"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// readRequest reads a request or manifest; `-` is standard input.
func (env *environment) readRequest(name string) (*fact.Request, error) {
	var data []byte
	var err error
	if name == "-" {
		data, err = io.ReadAll(env.stdin)
	} else {
		data, err = os.ReadFile(name)
	}
	if err != nil {
		return nil, fail(codeInput, err)
	}
	data = bytes.TrimPrefix(data, []byte(textfile.BOM))
	if err := textfile.CheckEncoding(data); err != nil {
		return nil, usagef("%s: %w", name, err)
	}
	request, err := fact.ParseRequest(data)
	if err != nil {
		return nil, usagef("%s: %w", name, err)
	}
	hub.SetAlias(request.HubName)
	hub.SetLockAlias(request.LockTarget)
	return request, nil
}

// readText reads a file of the user's, and checks its content.
func readText(path string, check func([]byte) error) ([]byte, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	if err := check(text); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// newSource returns what a request takes providers from, with the credentials and settings of the user.
func (env *environment) newSource(request *fact.Request, o client.Options) (*source.Set, error) {
	o.Getenv, o.RoundTripper = os.Getenv, env.network
	o.JVMProxy = bazelrc.JVMProxy(env.args[0])
	if path := request.DownloaderConfig; path != "" {
		text, err := textfile.Read(path)
		if err == nil {
			o.Rewrites, err = client.ParseRewrites(path, text)
		}
		if err != nil {
			return nil, usagef("downloader_config: %w", err)
		}
	}
	set, err := source.New(source.Options{
		Request: request,
		Client:  client.New(o),
		Config:  func() *cliconfig.Config { return cliconfig.Load(request.Tool, cliconfig.ThisSystem(os.Environ())) },
		Getenv:  os.Getenv,
	})
	if err != nil {
		return nil, usagef("request: %w", err)
	}
	return set, nil
}

// resolvePaths makes the paths in a manifest those of this machine: they are relative to the folder of the lockfile.
func resolvePaths(request *fact.Request, lockfile string) {
	resolve := func(path *string) {
		if *path != "" && !filepath.IsAbs(*path) {
			*path = filepath.Join(filepath.Dir(lockfile), filepath.FromSlash(*path))
		}
	}
	resolve(&request.DownloaderConfig)
	resolve(&request.ToolKey)
	if path, isInWorkspace := strings.CutPrefix(request.LocalTool, "./"); isInWorkspace {
		request.LocalTool = path
		resolve(&request.LocalTool)
	}
	for i := range request.Sources {
		resolve(&request.Sources[i].Path)
	}
	for i := range request.ProviderLocks {
		resolve(&request.ProviderLocks[i])
	}
}

// write gives a file new content as a whole; `-` is standard output.
func (env *environment) write(name string, data []byte) error {
	var err error
	if name == "-" {
		_, err = env.stdout.Write(data)
	} else {
		_, err = fsutil.Update(name, data)
	}
	if err != nil {
		return usagef("%s cannot be written: %w", name, err)
	}
	return nil
}

// writeResponse is write for a value in JSON.
func (env *environment) writeResponse(name string, response any) error {
	var out bytes.Buffer
	if err := fact.Write(&out, response); err != nil {
		return fail(codeInput, err)
	}
	return env.write(name, out.Bytes())
}
