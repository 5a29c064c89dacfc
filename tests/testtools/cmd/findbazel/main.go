// Command findbazel prints the path of the Bazel that tests and the quickstart use, and on standard error what is unusual about it.
// If there is none, it prints why instead, and exits with 1.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"rules_tf_mirror/tests/bazelregistry"
	"rules_tf_mirror/tests/testtools"
	"rules_tf_mirror/tests/workspace"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("findbazel: ")
	path, err := find(context.Background())
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	fmt.Println(path)
}

func find(ctx context.Context) (string, error) {
	path, err := testtools.Bazel(ctx)
	if err != nil {
		return "", err
	}
	installation, err := workspace.Inspect(path)
	if err != nil {
		log.Print(err) // the tests will fail, and must not be skipped
	} else if installation.NeedsStandIns() {
		log.Print(bazelregistry.StandInNotice)
	}
	return path, nil
}
