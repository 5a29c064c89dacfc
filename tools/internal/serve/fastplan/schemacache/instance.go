package schemacache

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"
)

// handshake is terraform's. The cookie is a public constant of the plugin protocol.
var handshake = plugin.HandshakeConfig{
	MagicCookieKey:   "TF_PLUGIN_MAGIC_COOKIE",
	MagicCookieValue: "d602bf8f470bc67ca7faa0386276bbdd4330efaf76d1a219cb4d6991ca9872b2",
}

// schemaMethod is the name of the schema request in each supported protocol version.
var schemaMethod = map[int]string{5: "GetSchema", 6: "GetProviderSchema"}

const identitiesMethod = "GetResourceIdentitySchemas"

// noSDKLogs keeps a provider's SDK from formatting trace logs that are then discarded.
const noSDKLogs = "TF_LOG_SDK=off"

// tuning is the default environment of providers in checks.
var tuning = []string{"GOGC=400", noSDKLogs}

// opaque carries any protobuf message unchanged, as unknown fields.
type opaque = emptypb.Empty

// instance is a running provider process.
type instance struct {
	conn      *grpc.ClientConn
	protocol  int
	kill      func()      // waits for the process
	wasKilled func() bool // by another process; for a broken connection, before kill
	crash     crashLog    // complete after kill
}

// startInstance starts a provider for a check or a recording, in o.Dir, with o.Scratch as its TMPDIR, and connects to it without TLS. The
// end of ctx kills it. It sets GOGC and turns off the SDK's logs, unless o.Environ sets those variables.
func startInstance(ctx context.Context, binary string, o Options) (*instance, error) {
	cmd := exec.CommandContext(ctx, binary)
	cmd.Dir = o.Dir
	cmd.Env = slices.Concat(tuning, o.Environ, []string{"TMPDIR=" + o.Scratch}) // the private directory protects its socket
	return connect(cmd, false)
}

// connect starts the provider cmd, and connects to it over gRPC. With mutualTLS, the provider accepts no other client, as when Terraform
// starts it. connect kills a provider that fails or does not listen on a Unix socket. It returns ErrKilled if the provider was killed or
// timed out while starting. On Linux, the provider dies with this process. The caller must call the result's kill.
func connect(cmd *exec.Cmd, mutualTLS bool) (*instance, error) {
	dieWithParent(cmd)
	p := &instance{}
	client := plugin.NewClient(&plugin.ClientConfig{
		HandshakeConfig: handshake, Cmd: cmd, SkipHostEnv: true, Stderr: &p.crash, AutoMTLS: mutualTLS,
		VersionedPlugins: map[int]plugin.PluginSet{5: {}, 6: {}},
		AllowedProtocols: []plugin.Protocol{plugin.ProtocolGRPC},
		GRPCDialOptions:  []grpc.DialOption{grpc.WithStaticStreamWindowSize(flowWindow), grpc.WithStaticConnWindowSize(flowWindow)},
		Logger:           hclog.New(&hclog.LoggerOptions{Level: hclog.Off}),
	})
	p.kill = client.Kill
	p.wasKilled = func() bool { return exitsSoon(client) && endedBySIGKILL(cmd.ProcessState) }
	connected, err := client.Client()
	if err == nil && client.ReattachConfig().Addr.Network() != "unix" {
		err = errors.New("it does not listen on a Unix socket")
	}
	if err != nil {
		p.kill()
		if wasKilledAtStart(err, cmd.ProcessState) {
			return nil, fmt.Errorf("%w while it was starting", ErrKilled)
		}
		return nil, fmt.Errorf("cannot start the provider: %w", err)
	}
	p.conn, p.protocol = connected.(*plugin.GRPCClient).Conn, client.NegotiatedVersion()
	return p, nil
}

// service returns the prefix of a provider's full gRPC method names in a protocol version.
func service(protocol int) string { return fmt.Sprintf("/tfplugin%d.Provider/", protocol) }

// prime sends the schema request that some providers need before any other, and discards the response. It sends nothing if the known schema
// declares that request optional. If the request fails, it kills the process. It fails for a response with diagnostics too.
func (p *instance) prime(ctx context.Context, known schema) error {
	if known.isOptional() {
		return nil
	}
	_, err := p.schema(ctx)
	if err != nil {
		p.kill()
	}
	return err
}

// schema requests the provider's schema and its identity schemas from the process. A provider that predates identities is no error, but a
// response with diagnostics is.
func (p *instance) schema(ctx context.Context) (s schema, err error) {
	if s.provider, err = p.query(ctx, schemaMethod[p.protocol]); err != nil {
		return s, err
	}
	if s.identities, err = p.query(ctx, identitiesMethod); err != nil && status.Code(err) != codes.Unimplemented {
		return s, err
	}
	if lookUp(s.provider, responseDiagnostics) != nil || lookUp(s.identities, identityDiagnostics) != nil {
		return s, errors.New("the provider returned diagnostics with its schema")
	}
	return s, nil
}

// query calls a method of the provider with an empty request, and returns the encoded response with its fields sorted.
func (p *instance) query(ctx context.Context, method string) ([]byte, error) {
	var response opaque
	if err := p.conn.Invoke(ctx, service(p.protocol)+method, &opaque{}, &response); err != nil {
		return nil, fmt.Errorf("%s: %w", method, err)
	}
	return sortFields(response.ProtoReflect().GetUnknown())
}

// crashLog keeps the stack trace from a provider's standard error, as terraform does. go-plugin starts a write at each line.
type crashLog []byte

const maxCrashLog = 16 << 10

// Write discards lines until one begins with "panic: " or "fatal error: ". From then on it keeps them, up to about 16 KiB.
func (l *crashLog) Write(line []byte) (int, error) {
	crashed := len(*l) > 0 || bytes.HasPrefix(line, []byte("panic: ")) || bytes.HasPrefix(line, []byte("fatal error: "))
	if crashed && len(*l) < maxCrashLog {
		*l = append(*l, line...)
	}
	return len(line), nil
}
