package schemacache

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// Options describes a terraform command that is about to run.
type Options struct {
	Args      []string // the command and its arguments
	Environ   []string
	Inert     []string  // variables, with their values, that Environ may have without an effect on any schema
	Dir       string    // the working directory
	Sources   string    // contains Dir and every module that it calls
	PluginDir string    // an unpacked mirror with one version of each provider
	Schemas   string    // a directory with the output of Record at host/namespace/type; it need not exist
	Scratch   string    // a private directory with a short path, for sockets
	Log       io.Writer // gets stack traces and, without -json, a line for each recorded provider
}

// Session is the set of proxies for one command.
type Session struct {
	options  Options
	proxies  []*proxy
	attached map[string]reattachConfig
}

// Start starts a proxy for each provider that has a recording in o.Schemas and suits the command, and logs for each recording whether it is
// used, or why not. It logs nothing with -json, or if there is no recording. It cannot fail, because Terraform starts all other providers
// itself. The caller must close the session.
func Start(ctx context.Context, o Options) *Session {
	s := &Session{options: o, attached: map[string]reattachConfig{}}
	sources, _ := fs.Glob(os.DirFS(o.Schemas), "*/*/*") // the pattern is valid
	if len(sources) == 0 {
		return s
	}
	c, err := readConfiguration(o.Sources)
	if err = errors.Join(err, checkInvocation(o.Args, o.Environ)); err != nil {
		s.report("not used: " + err.Error())
		return s
	}
	for _, source := range sources {
		if err := s.attach(ctx, source, c); err != nil {
			s.report(fmt.Sprintf("not used for %s: %v", source, err))
		}
	}
	return s
}

// Environ returns the environment for the command, and for the `init` before it, which then skips hashing the attached providers. If any
// proxy runs, that is o.Environ with TF_REATTACH_PROVIDERS and a default for GOGC. Otherwise it is o.Environ unchanged.
func (s *Session) Environ() []string {
	if len(s.attached) == 0 {
		return s.options.Environ
	}
	text, _ := json.Marshal(s.attached) // strings and numbers always encode
	return slices.Concat([]string{"GOGC=400"}, s.options.Environ, []string{"TF_REATTACH_PROVIDERS=" + string(text)})
}

// Close stops the proxies, ends the provider processes, and waits for them. It writes the stack traces of those that crashed to the log.
func (s *Session) Close() {
	for _, p := range s.proxies {
		p.close(s.options.Log)
	}
}

// report writes a decision to the log, unless the command has -json. It would corrupt that output, because Bazel merges both streams into
// test.log.
func (s *Session) report(decision string) {
	if !slices.Contains(s.options.Args, "-json") {
		fmt.Fprintln(s.options.Log, "Schema cache:", decision)
	}
}

// attach starts a provider and its proxy, which serves the recorded schema with the types that c does not mention emptied. If a variable
// may affect the schema, it requests the schema from the provider instead. For `test`, it returns an error unless every test file mocks the
// provider, and the configuration cannot run commands. On success, it adds the proxy to the session, and logs that. After an error, it ends
// the provider. The variables in Inert do not count as affecting the schema.
func (s *Session) attach(ctx context.Context, source string, c *configuration) (err error) {
	o := s.options
	if o.Args[0] == "test" && !c.mocks(o.Dir, path.Base(source)) {
		return errors.New("not every test file mocks all its configurations")
	}
	if o.Args[0] == "test" && (c.mentions("provisioner local-exec") || c.mentions("data external program")) {
		return errors.New("the configuration may run commands") // a nested terraform would inherit TF_REATTACH_PROVIDERS
	}
	served, start, err := openRecording(ctx, source, o)
	if err != nil {
		return err
	}
	first, err := start()
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			first.kill()
		}
	}()
	outcome := "used for " + source
	needsRefresh := func(variable string) bool { return mayAffectSchema(variable) && !slices.Contains(o.Inert, variable) }
	if i := slices.IndexFunc(o.Environ, needsRefresh); i >= 0 {
		name, _, _ := strings.Cut(o.Environ[i], "=")
		outcome = fmt.Sprintf("refreshed for %s, because %s is set", source, name)
		if served, err = first.schema(ctx); err != nil {
			return err
		}
	}
	p := newProxy(first, start)
	if p.schema, err = served.trim(c.mentions); err != nil {
		return err
	}
	config, err := p.serve(filepath.Join(o.Scratch, fmt.Sprint("proxy", len(s.proxies))))
	if err != nil {
		return err
	}
	s.proxies, s.attached[source] = append(s.proxies, p), config
	s.report(outcome)
	return nil
}

// openRecording reads a provider's recorded schema. It also returns a function that starts and primes a process of that provider, but does
// not call it. It fails if the provider's binary is not found, or the recording is missing or invalid.
func openRecording(ctx context.Context, source string, o Options) (recorded schema, start func() (*instance, error), err error) {
	binary, err := findBinary(o.PluginDir, source)
	if err != nil {
		return recorded, nil, err
	}
	file, err := os.ReadFile(filepath.Join(o.Schemas, source))
	if err != nil {
		return recorded, nil, err
	}
	recorded, err = decodeSchema(file)
	return recorded, func() (*instance, error) {
		process, err := startInstance(ctx, binary, o)
		if err != nil {
			return nil, err
		}
		return process, process.prime(ctx, recorded)
	}, err
}
