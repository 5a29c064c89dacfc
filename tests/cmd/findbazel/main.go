// Command findbazel prints the path of the Bazel that tests and the quickstart use, and on standard error what is unusual about it.
// If there is none, it prints why instead, and exits with 1.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"rules_tf_mirror/tests/harness/testtools"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("findbazel: ")
	path, err := testtools.Bazel(context.Background())
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	fmt.Println(path)
}
