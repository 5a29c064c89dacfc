package schemacache

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/serve/packages/unpacked"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// LiveOptions describes how terraform would start its providers.
type LiveOptions struct {
	Dir     string // the working directory
	Environ []string
	Scratch string    // a private directory with a short path, for sockets
	Shared  string    // a private directory for all roots of this run; empty if there is only one
	Log     io.Writer // gets stack traces
}

// Live is a set of proxies that serve part of the schemas that their providers report now. It must be closed.
//
// It needs all providers of a command: one that terraform starts would inherit TF_REATTACH_PROVIDERS.
type Live struct {
	Reattach string   // the value of TF_REATTACH_PROVIDERS, after Serve
	Offered  []string // those of the types passed to Serve that some provider has

	options LiveOptions
	proxies map[string]*proxy // by source
}

// NewLive returns a set without proxies. It starts no process.
func NewLive(o LiveOptions) *Live { return &Live{options: o, proxies: map[string]*proxy{}} }

// Add starts providers in parallel, and gets their whole schemas. packages has their verified directories, by host/namespace/type. The
// proxies do not listen until Serve. After an error, the providers that have started stay in the set, for Close.
func (l *Live) Add(ctx context.Context, packages map[string]string) error {
	var group errgroup.Group
	var mutex sync.Mutex
	for source, dir := range packages {
		group.Go(func() error {
			p, err := startLiveProxy(ctx, source, dir, l.options)
			if err != nil {
				return fmt.Errorf("%s: %w", source, err)
			}
			mutex.Lock()
			defer mutex.Unlock()
			l.proxies[source] = p
			return nil
		})
	}
	return group.Wait()
}

// Serve reduces the schema of each proxy to the given resource and data source types, and starts listening on a Unix socket for each. It
// sets l.Reattach and l.Offered. The other types are discarded, so a second call cannot add one. The sockets are in a new directory below
// Scratch. After an error, the caller must still call Close.
func (l *Live) Serve(types []string) error {
	sockets, err := os.MkdirTemp(l.options.Scratch, "")
	if err != nil {
		return err
	}
	attached := map[string]reattachConfig{}
	for source, p := range l.proxies {
		var offered []string
		if p.schema, offered, err = p.schema.keep(types); err != nil {
			return fmt.Errorf("%s: %w", source, err)
		}
		l.Offered = append(l.Offered, offered...)
		if attached[source], err = p.serve(filepath.Join(sockets, fmt.Sprint(len(attached)+1))); err != nil {
			return err
		}
	}
	text, _ := json.Marshal(attached) // strings and numbers always encode
	l.Reattach = string(text)
	return nil
}

// Release ends the provider processes after a command, since Terraform never disconnects from them. The proxies keep serving their schemas,
// which is all that `show` needs, and start a new process if a call requires one. It waits for the processes, and writes the stack traces
// of those that crashed to the log.
func (l *Live) Release() {
	for _, p := range l.proxies {
		p.release(l.options.Log)
	}
}

// Close ends the proxies and their processes, and waits for them. It writes the stack traces of those that crashed to the log.
func (l *Live) Close() {
	for _, p := range l.proxies {
		p.close(l.options.Log)
	}
}

// startLiveProxy starts the provider in dir, and returns a proxy with its whole schema, which does not listen yet. For the providers in
// staticSchemas, it turns off the SDK's logs by default. It returns ErrUnsuitable as findIn does, and kills the process if it cannot get
// the schema. The schema may be one that another root module has shared; see currentSchema.
func startLiveProxy(ctx context.Context, source, dir string, o LiveOptions) (*proxy, error) {
	binary, err := findIn(dir, ".", source)
	if err != nil {
		return nil, err
	}
	if slices.Contains(staticSchemas, path.Base(source)) { // others, such as external, pass their environment to the user's programs
		o.Environ = slices.Concat([]string{noSDKLogs}, o.Environ)
	}
	first, err := startAsTerraform(binary, o)
	if err != nil {
		return nil, err
	}
	current, err := currentSchema(ctx, first, source, binary, o)
	if err != nil {
		first.kill()
		return nil, err
	}
	var p *proxy
	p = newProxy(first, func() (*instance, error) {
		next, err := startAsTerraform(binary, o)
		if err != nil {
			return nil, err
		}
		return next, next.prime(context.WithoutCancel(ctx), p.schema)
	})
	p.schema = current
	return p, nil
}

// perRoot has the prefixes of the variables that differ between all roots, or are meant for terraform or these rules.
var perRoot = []string{"OLDPWD=", "PWD=", "TF_CLI_ARGS", "TF_DATA_DIR=", "TF_REATTACH_PROVIDERS=", "TF_VAR_", "TF_WORKSPACE=", "TFMIRROR_"}

// awsIdentity has the variables that differ between units for which Terragrunt assumes a role, or selects a profile.
var awsIdentity = []string{
	"AWS_ACCESS_KEY_ID=", "AWS_CREDENTIAL_EXPIRATION=", "AWS_PROFILE=", "AWS_ROLE_ARN=", "AWS_ROLE_SESSION_NAME=", "AWS_SECRET_ACCESS_KEY=",
	"AWS_SECURITY_TOKEN=", "AWS_SESSION_TOKEN=", "AWS_WEB_IDENTITY_TOKEN_FILE=",
}

// staticSchemas has the types of large providers whose schemas depend neither on these variables nor on the working directory.
var staticSchemas = []string{"aws", "awscc", "azurerm", "google", "google-beta"}

// currentSchema returns the schema of the new process p. Usually it requests that from p. For the providers in staticSchemas, the root
// modules of one run share the response through a file in o.Shared, if they have the same binary and the same environment apart from
// perRoot and awsIdentity. The first root module writes that file, and the others wait for it. A process that gets a shared schema is still
// sent the request if it needs one; see prime.
func currentSchema(ctx context.Context, p *instance, source, binary string, o LiveOptions) (schema, error) {
	if o.Shared == "" || !slices.Contains(staticSchemas, path.Base(source)) {
		return p.schema(ctx)
	}
	binary, err := filepath.EvalSymlinks(binary)
	if err != nil {
		return schema{}, err
	}
	identity, err := unpacked.Identity(binary) // so that a restored cache cannot supply the schema
	if err != nil {
		return schema{}, err
	}
	environ := slices.Sorted(slices.Values(process.Env(o.Environ).Without(perRoot...).Without(awsIdentity...)))
	var own *schema
	file, err := fsutil.Once(filepath.Join(o.Shared, digest.Of(binary, identity, environ)+".schema"), func() ([]byte, error) {
		s, err := p.schema(ctx)
		own = &s
		return s.encode(), err
	})
	if err != nil {
		return schema{}, err
	}
	if own != nil {
		return *own, nil
	}
	shared, err := decodeSchema(file)
	if err != nil {
		return schema{}, err
	}
	return shared, p.prime(ctx, shared)
}

// startAsTerraform starts a provider as Terraform would: with the command's directory and environment, with mutual TLS, and with the same
// signals, except that a closing terminal ends it. No context ends it, because after an interrupt Terraform asks it to stop. It is killed
// if this process dies.
func startAsTerraform(binary string, o LiveOptions) (*instance, error) {
	cmd := exec.Command(binary)
	cmd.Dir = o.Dir
	cmd.Env = slices.Clone(o.Environ)
	process.JoinForeground(cmd)
	p, err := connect(cmd, true)
	if err != nil {
		return nil, err
	}
	disarm := process.KillIfOrphaned(cmd.Process)
	kill := p.kill
	p.kill = func() {
		kill()
		disarm()
	}
	return p, nil
}
