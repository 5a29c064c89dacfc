//go:build !unix

package isolate

func resetUmask() {}
