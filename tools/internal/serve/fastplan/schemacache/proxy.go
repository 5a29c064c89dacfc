package schemacache

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"
)

// stateless lists the methods that leave an unconfigured provider as it is.
var stateless = []string{
	"GetMetadata", identitiesMethod, "GetFunctions", "CallFunction", "UpgradeResourceState", "UpgradeResourceIdentity",
	"PrepareProviderConfig", "ValidateResourceTypeConfig", "ValidateDataSourceConfig", // protocol 5
	"ValidateProviderConfig", "ValidateResourceConfig", "ValidateDataResourceConfig", // protocol 6
	"ValidateEphemeralResourceConfig", "ValidateListResourceConfig", "ValidateActionConfig",
}

// stopMethod is the name of the request that follows an interrupt, by protocol version.
var stopMethod = map[int]string{5: "Stop", 6: "StopProvider"}

// stdioMethod is go-plugin's stream of a provider's output, which stays open as long as terraform uses the provider.
const stdioMethod = "/plugin.GRPCStdio/StreamStdio"

// proxy serves one provider. Terraform opens a connection wherever it would have started a process. Connections share one
// unconfigured process. The first to call a method that is not stateless, such as ConfigureProvider, keeps it for itself,
// and the others get a new one when they need it.
type proxy struct {
	schema   schema
	protocol int
	start    func() (*instance, error)
	server   *grpc.Server

	mutex     sync.Mutex
	shared    *worker // nil until a call needs it
	dedicated map[*stats.ConnTagInfo]*worker
}

// worker is a provider process that starts when its first call arrives.
type worker struct {
	process     func() (*instance, error)
	running     atomic.Pointer[instance] // nil until it has started
	sharedCalls sync.WaitGroup
}

// newWorker returns a worker that calls start once, when its process is first needed.
func newWorker(start func() (*instance, error)) *worker {
	w := &worker{}
	w.process = sync.OnceValues(func() (*instance, error) {
		process, err := start()
		if err == nil {
			w.running.Store(process)
		}
		return process, err
	})
	return w
}

// newProxy returns a proxy whose shared process is first, which is already running. The proxy calls start whenever it needs another
// process. It has no schema yet, and does not listen.
func newProxy(first *instance, start func() (*instance, error)) *proxy {
	shared := &worker{process: func() (*instance, error) { return first, nil }}
	shared.running.Store(first)
	return &proxy{protocol: first.protocol, start: start, dedicated: map[*stats.ConnTagInfo]*worker{}, shared: shared}
}

// reattachConfig is a value of TF_REATTACH_PROVIDERS.
type reattachConfig struct {
	Protocol        string
	ProtocolVersion int
	Pid             int
	Test            bool // terraform must not end the process
	Addr            struct{ Network, String string }
}

// serve starts the proxy's gRPC server on a Unix socket in the background, and returns its entry for TF_REATTACH_PROVIDERS. The socket's
// directory must be private. It fails only if it cannot listen.
func (p *proxy) serve(socket string) (reattachConfig, error) {
	config := reattachConfig{Protocol: "grpc", ProtocolVersion: p.protocol, Pid: os.Getpid(), Test: true}
	config.Addr.Network = "unix"
	config.Addr.String = socket
	listener, err := net.Listen(config.Addr.Network, socket)
	if err != nil {
		return config, err
	}
	p.server = grpc.NewServer(grpc.UnknownServiceHandler(p.handle), grpc.StatsHandler(connectionTagger{}),
		grpc.MaxRecvMsgSize(math.MaxInt32), grpc.WaitForHandlers(true), grpc.ForceServerCodecV2(rawCodec{}),
		grpc.StaticStreamWindowSize(flowWindow), grpc.StaticConnWindowSize(flowWindow))
	go p.server.Serve(listener) // terraform reports a failure to connect
	return config, nil
}

// close stops the server, if it has started, and ends all provider processes. It waits for the running calls and the processes, and writes
// the stack traces of those that crashed to log.
func (p *proxy) close(log io.Writer) {
	if p.server != nil {
		p.server.Stop()
	}
	p.release(log)
}

// release ends all provider processes of the proxy, waits for them, and writes the stack traces of those that crashed to log. The proxy
// keeps serving, and starts a new process when a call needs one.
func (p *proxy) release(log io.Writer) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	workers := slices.Collect(maps.Values(p.dedicated))
	if p.shared != nil {
		workers = append(workers, p.shared)
	}
	p.shared = nil
	clear(p.dedicated)
	for _, w := range workers {
		process, err := w.process()
		if err != nil {
			continue
		}
		process.kill()
		if len(process.crash) > 0 {
			fmt.Fprintf(log, "\nA provider crashed:\n\n%s\n", process.crash)
		}
	}
}

// handle serves one gRPC call of Terraform. It answers requests for schemas from p.schema, and forwards the provider's other methods to the
// process that route selects. It forwards a request to stop only to a process that already runs. It keeps go-plugin's output stream open
// and silent, and refuses its other services.
//
// It starts the selected process if necessary, and answers Unavailable if that fails. Before a connection uses a process of its own, it
// waits for the shared calls that are still running there. If p.schema has no identities, it forwards that request too.
func (p *proxy) handle(_ any, stream grpc.ServerStream) error {
	fullMethod, _ := grpc.MethodFromServerStream(stream)
	method, isProvider := strings.CutPrefix(fullMethod, service(p.protocol))
	connection := stream.Context().Value(connectionTagger{}).(*stats.ConnTagInfo)
	switch {
	case fullMethod == stdioMethod: // without an open call, gRPC replaces an idle connection, and the new one has no configured process
		<-stream.Context().Done()
		return nil
	case !isProvider: // go-plugin's other optional services
		return status.Error(codes.Unimplemented, fullMethod)
	case method == schemaMethod[p.protocol]:
		return respond(stream, p.schema.provider)
	case method == identitiesMethod && p.schema.identities != nil:
		return respond(stream, p.schema.identities)
	case method == stopMethod[p.protocol]: // it must not wait for the calls that it cancels, or start a process
		if process := p.running(connection); process != nil {
			return forward(stream, process.conn, fullMethod)
		}
		return respond(stream, nil)
	}
	w, isShared := p.route(connection, method)
	if isShared {
		defer w.sharedCalls.Done()
	} else {
		w.sharedCalls.Wait() // no other connection may see it configured
	}
	process, err := w.process()
	if err != nil {
		return status.Error(codes.Unavailable, err.Error())
	}
	return forward(stream, process.conn, fullMethod)
}

// running returns the connection's own process, or else the shared one. It returns nil if that process has not started, and starts none.
func (p *proxy) running(connection *stats.ConnTagInfo) *instance {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if w := cmp.Or(p.dedicated[connection], p.shared); w != nil {
		return w.running.Load()
	}
	return nil
}

// route returns the worker for a call. A connection that has its own worker keeps it. Otherwise a stateless method goes to the shared
// worker, and the caller must call sharedCalls.Done. Any other method makes the shared worker this connection's own, so the other
// connections get a new one. route starts no process.
func (p *proxy) route(connection *stats.ConnTagInfo, method string) (w *worker, isShared bool) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if w := p.dedicated[connection]; w != nil {
		return w, false
	}
	if p.shared == nil {
		p.shared = newWorker(p.start)
	}
	w = p.shared
	if slices.Contains(stateless, method) {
		w.sharedCalls.Add(1)
		return w, true
	}
	p.dedicated[connection] = w
	p.shared = nil
	return w, false
}

// connectionTagger puts the identity of a connection into the context of its calls. Unix socket peers have no address.
type connectionTagger struct{}

func (key connectionTagger) TagConn(ctx context.Context, info *stats.ConnTagInfo) context.Context {
	return context.WithValue(ctx, key, info)
}
func (connectionTagger) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }
func (connectionTagger) HandleConn(context.Context, stats.ConnStats)                     {}
func (connectionTagger) HandleRPC(context.Context, stats.RPCStats)                       {}
