package schemacache

import (
	"context"
	"errors"
	"io"
	"math"
	"net"
	"slices"
	"strings"
	"sync"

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

// proxy serves one provider. Terraform opens a connection wherever it would have started a process. Connections share one
// process until they call a method that is not stateless, such as ConfigureProvider, and have their own from then on.
type proxy struct {
	schema schema
	shared *instance
	start  func() (*instance, error)
	server *grpc.Server

	mutex     sync.Mutex
	dedicated map[*stats.ConnTagInfo]*instance
}

func (p *proxy) serve(listener net.Listener) {
	p.dedicated = map[*stats.ConnTagInfo]*instance{}
	p.server = grpc.NewServer(grpc.UnknownServiceHandler(p.handle), grpc.StatsHandler(connectionTagger{}),
		grpc.MaxRecvMsgSize(math.MaxInt32), grpc.WaitForHandlers(true))
	go p.server.Serve(listener) // terraform reports a failure to connect
}

// close ends all processes and returns the stack traces of those that crashed.
func (p *proxy) close() (crashes []byte) {
	p.server.Stop()
	for _, process := range p.dedicated {
		process.kill()
		crashes = append(crashes, process.crash...)
	}
	p.shared.kill()
	return append(crashes, p.shared.crash...)
}

func (p *proxy) handle(_ any, stream grpc.ServerStream) error {
	fullMethod, _ := grpc.MethodFromServerStream(stream)
	method, isProvider := strings.CutPrefix(fullMethod, p.shared.service())
	switch {
	case !isProvider: // go-plugin's optional services, for logs and shutdown
		return status.Error(codes.Unimplemented, fullMethod)
	case method == schemaMethod[p.shared.protocol]:
		return respond(stream, p.schema.provider)
	case method == identitiesMethod && len(p.schema.identities) > 0:
		return respond(stream, p.schema.identities)
	}
	process, err := p.route(stream.Context().Value(connectionTagger{}).(*stats.ConnTagInfo), method)
	if err != nil {
		return status.Error(codes.Unavailable, err.Error())
	}
	return forward(stream, process.conn, fullMethod)
}

func (p *proxy) route(connection *stats.ConnTagInfo, method string) (*instance, error) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if process := p.dedicated[connection]; process != nil {
		return process, nil
	}
	if slices.Contains(stateless, method) {
		return p.shared, nil
	}
	process, err := p.start()
	if err == nil {
		p.dedicated[connection] = process
	}
	return process, err
}

func respond(stream grpc.ServerStream, encoded []byte) error {
	var message opaque
	if err := stream.RecvMsg(&message); err != nil {
		return err
	}
	message.ProtoReflect().SetUnknown(encoded)
	return stream.SendMsg(&message)
}

// forward relays a unary or streaming call, with its status.
func forward(caller grpc.ServerStream, conn *grpc.ClientConn, method string) error {
	callee, err := conn.NewStream(caller.Context(), &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, method)
	if err != nil {
		return err
	}
	go func() {
		if relay(caller.RecvMsg, callee.SendMsg) == nil { // a failure also ends the other direction, which reports it
			_ = callee.CloseSend()
		}
	}()
	return relay(callee.RecvMsg, caller.SendMsg)
}

func relay(receive, send func(any) error) error {
	for {
		var message opaque
		if err := receive(&message); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if err := send(&message); err != nil {
			return err
		}
	}
}

// connectionTagger puts the identity of a connection into the context of its calls. Unix socket peers have no address.
type connectionTagger struct{}

func (key connectionTagger) TagConn(ctx context.Context, info *stats.ConnTagInfo) context.Context {
	return context.WithValue(ctx, key, info)
}
func (connectionTagger) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }
func (connectionTagger) HandleConn(context.Context, stats.ConnStats)                     {}
func (connectionTagger) HandleRPC(context.Context, stats.RPCStats)                       {}
