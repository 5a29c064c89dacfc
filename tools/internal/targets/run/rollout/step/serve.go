package step

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/gofrs/flock"

	"rules_tf_mirror/tools/internal/support/process"
)

// Serve is the launcher's side of Call. It reads the request, and writes the response unless that is nil. A signal ends the context of
// answer, and not the process, which must outlive every terraform that it starts and remove the plan from its scratch directory.
func Serve(ctx context.Context, stdin io.Reader, stdout io.Writer, answer func(context.Context, Request) (*Response, error)) error {
	ctx, stop := signal.NotifyContext(ctx, process.StopSignals()...)
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // the caller may die
	defer stop()
	var request Request
	if err := json.NewDecoder(stdin).Decode(&request); err != nil {
		return fmt.Errorf("invalid request: %w", err)
	}
	if request.Lease != "" {
		lease := flock.New(request.Lease)
		if err := lease.RLock(); err != nil {
			return err
		}
		defer lease.Close()
	}
	response, err := answer(ctx, request)
	if response == nil {
		return err
	}
	return cmp.Or(err, json.NewEncoder(stdout).Encode(response))
}
