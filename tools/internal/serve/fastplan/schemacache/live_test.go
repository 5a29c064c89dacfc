//go:build unix

package schemacache

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// liveOptions has a package that notes its start, and becomes the provider that the working directory links to.
func liveOptions(t *testing.T, source string) liveSetup {
	scratch, err := os.MkdirTemp(process.TempDir(), "tf-")
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(scratch) })
	script := filepath.Join(t.TempDir(), "terraform-provider-"+path.Base(source))
	testtools.WriteScript(t, script, "#!/bin/sh\necho start >>starts\nexec ./binary\n")
	must(t, os.Truncate(script, MinBinarySize))
	return liveSetup{
		Scratch: scratch, Shared: t.TempDir(), Log: t.Output(),
		packages: map[string]string{source: filepath.Dir(script)},
	}
}

type liveSetup struct {
	LiveOptions
	packages map[string]string
}

func (s liveSetup) serve(t *testing.T) *Live {
	live := NewLive(s.LiveOptions)
	t.Cleanup(live.Close)
	must(t, live.Add(t.Context(), s.packages))
	must(t, live.Serve([]string{"random_pet", "local_file"}))
	return live
}

func dirWithProvider(t *testing.T, name string) string {
	binary, err := findBinary(testtools.Providers(t), terraformHost+"/hashicorp/"+name)
	must(t, err)
	dir := t.TempDir()
	must(t, os.Symlink(binary, filepath.Join(dir, "binary")))
	return dir
}

func TestRootsShareOnlyStaticSchemas(t *testing.T) {
	want := func(o liveSetup, name, offered string, schemas int, environ ...string) {
		t.Helper()
		o.Dir = dirWithProvider(t, name)
		o.Environ = append(environ, "PWD="+o.Dir)
		live := o.serve(t)
		shared, _ := filepath.Glob(o.Shared + "/*.schema")
		if got := fmt.Sprint(slices.Compact(live.Offered)); got != offered || len(shared) != schemas {
			t.Errorf("%s with %q: types %s and %d shared schemas, want %s and %d", name, environ, got, len(shared), offered, schemas)
		}
	}
	unknown := liveOptions(t, random)
	want(unknown, "random", "[random_pet]", 0)
	want(unknown, "local", "[local_file]", 0)
	static := liveOptions(t, terraformHost+"/hashicorp/aws")
	want(static, "random", "[random_pet]", 1)
	want(static, "random", "[random_pet]", 1, "TF_VAR_a=1")
	want(static, "random", "[random_pet]", 1, "AWS_ACCESS_KEY_ID=a", "AWS_SECRET_ACCESS_KEY=b", "AWS_SESSION_TOKEN=c", "AWS_PROFILE=d")
	want(static, "local", "[local_file]", 2, "BETA=1")
}

func TestStopStartsNoProvider(t *testing.T) {
	o := liveOptions(t, random)
	o.Dir = dirWithProvider(t, "random")
	live := o.serve(t)
	var attached map[string]reattachConfig
	must(t, json.Unmarshal([]byte(live.Reattach), &attached))
	stop := func() {
		conn, err := grpc.NewClient("unix:"+attached[random].Addr.String, grpc.WithTransportCredentials(insecure.NewCredentials()))
		must(t, err)
		defer conn.Close()
		protocol := attached[random].ProtocolVersion
		must(t, conn.Invoke(t.Context(), service(protocol)+stopMethod[protocol], &opaque{}, &opaque{}))
	}
	stop()
	stop()
	live.Release()
	stop()
	if starts := fsutil.Load(o.Dir + "/starts"); starts != "start\n" {
		t.Errorf("the provider was started more than once: %q", starts)
	}
}

// gRPC replaces a connection that has no open call for half an hour, and a configured process belongs to its connection.
func TestOutputStreamKeepsTheConnectionBusy(t *testing.T) {
	o := liveOptions(t, random)
	o.Dir = dirWithProvider(t, "random")
	var attached map[string]reattachConfig
	must(t, json.Unmarshal([]byte(o.serve(t).Reattach), &attached))
	conn, err := grpc.NewClient("unix:"+attached[random].Addr.String, grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(t, err)
	defer conn.Close()
	ctx, cancel := context.WithCancel(t.Context())
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, stdioMethod)
	must(t, err)
	protocol := attached[random].ProtocolVersion
	must(t, conn.Invoke(t.Context(), service(protocol)+schemaMethod[protocol], &opaque{}, &opaque{}))
	time.AfterFunc(100*time.Millisecond, cancel)
	if err := stream.RecvMsg(&opaque{}); status.Code(err) != codes.Canceled {
		t.Errorf("the stream has ended with %v, want it open until the client cancels it", err)
	}
}
