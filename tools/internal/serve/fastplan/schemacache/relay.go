package schemacache

import (
	"errors"
	"io"

	"google.golang.org/grpc"
	"google.golang.org/grpc/mem"
)

// flowWindow lets a large resource pass in one piece. A fixed size also spares the pings with which gRPC would estimate one.
const flowWindow = 16 << 20

// rawCodec takes a *mem.BufferSlice for each message, and so passes it on in the buffers that it arrived in.
type rawCodec struct{}

func (rawCodec) Name() string { return "proto" }

// Marshal hands the buffers to gRPC, which frees them.
func (rawCodec) Marshal(message any) (mem.BufferSlice, error) {
	return *message.(*mem.BufferSlice), nil
}

func (rawCodec) Unmarshal(data mem.BufferSlice, message any) error {
	data.Ref()
	*message.(*mem.BufferSlice) = data
	return nil
}

// respond reads and discards the request of a unary call, and sends encoded as the response.
func respond(stream grpc.ServerStream, encoded []byte) error {
	var request mem.BufferSlice
	if err := stream.RecvMsg(&request); err != nil {
		return err
	}
	request.Free()
	return stream.SendMsg(&mem.BufferSlice{mem.SliceBuffer(encoded)})
}

// forward passes the messages of a unary or streaming call unchanged between the caller and the provider at conn, and returns the
// provider's status.
func forward(caller grpc.ServerStream, conn *grpc.ClientConn, method string) error {
	description := &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}
	callee, err := conn.NewStream(caller.Context(), description, method, grpc.ForceCodecV2(rawCodec{}))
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

// relay sends each message that it receives, until the end of the stream or the first error. At the end of the stream, it returns nil.
func relay(receive, send func(any) error) error {
	for {
		var message mem.BufferSlice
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
