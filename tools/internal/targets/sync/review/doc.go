// Package review reports what looks wrong about the roots, or missing from them: environments without a root, values that a directive
// overrides or omits, and a tool version that a module excludes. Start at Run.
//
// Code belongs here if its only result is a message. It reads the tree and the roots, and changes neither.
package review
