package client

import (
	"bytes"
	"io"
	"os"
)

// maxBuffered is the size above which a body waits for Request.Parse on disk.
const maxBuffered = 1 << 20

// spool passes a body to parse. Large bodies are received concurrently, so that none times out while waiting, but only
// one at a time is loaded and parsed.
func (c *Client) spool(body io.Reader, parse func([]byte)) error {
	head, err := io.ReadAll(io.LimitReader(body, maxBuffered))
	if err != nil {
		return err
	}
	if len(head) < maxBuffered {
		parse(head)
		return nil
	}
	f, err := os.CreateTemp("", "tfmirror-response-")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	if _, err := io.Copy(f, io.MultiReader(bytes.NewReader(head), body)); err != nil {
		return err
	}
	c.parsing.Lock()
	defer c.parsing.Unlock()
	whole, err := os.ReadFile(f.Name())
	if err == nil {
		parse(whole)
	}
	return err
}
