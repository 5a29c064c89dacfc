// Package fastplan runs `plan`, `show` and `validate` against the proxies of package schemacache, which spare terraform the schemas of the
// types that a root does not use. Whenever that could change the result, or would not pay, it silently leaves
// the command to the plain path.
//
// Code belongs in this group if it only makes a command faster:
//
//	schemacache  is the proxy between the tool and a provider
//	heldlog      keeps back the output of an attempt that may be repeated
package fastplan
