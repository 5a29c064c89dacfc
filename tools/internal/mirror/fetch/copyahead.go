package fetch

import (
	"bytes"
	"context"
	"io"

	"golang.org/x/sync/errgroup"
)

const (
	chunkSize   = 256 << 10
	chunksAhead = 8 // how far the reader may be ahead of the slowest writer
)

// copyAhead is io.Copy to several writers. The reader and each writer have a goroutine, so that inflating, hashing and writing a file
// do not wait for each other.
func copyAhead(in io.Reader, writers ...io.Writer) error {
	group, ctx := errgroup.WithContext(context.Background())
	var queues []chan<- []byte
	for _, writer := range writers {
		queue := make(chan []byte, chunksAhead)
		queues = append(queues, queue)
		group.Go(func() error { return writeChunks(writer, queue) })
	}
	group.Go(func() error { return readChunks(ctx, in, queues) })
	return group.Wait()
}

// readChunks sends each chunk to all queues, and closes them.
func readChunks(ctx context.Context, in io.Reader, queues []chan<- []byte) error {
	for _, queue := range queues {
		defer close(queue)
	}
	// A writer has at most a full queue and the chunk that it is writing, so it is done with the chunk before those.
	var ring [chunksAhead + 2]bytes.Buffer
	for i := 0; ; i++ {
		chunk := &ring[i%len(ring)]
		chunk.Reset()
		chunk.Grow(chunkSize + bytes.MinRead)
		// io.ReadFull would give a short last chunk the same error as a truncated archive.
		if _, err := chunk.ReadFrom(io.LimitReader(in, chunkSize)); err != nil {
			return err
		}
		for _, queue := range queues {
			select {
			case queue <- chunk.Bytes():
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		if chunk.Len() < chunkSize {
			return nil
		}
	}
}

func writeChunks(out io.Writer, queue <-chan []byte) error {
	for chunk := range queue {
		if _, err := out.Write(chunk); err != nil {
			return err
		}
	}
	return nil
}
