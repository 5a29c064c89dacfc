// Command fetchtools downloads the terraform, tofu and providers that tests run, verified by tfmirror, into the user's cache
// directory. It prints a NAME=path line for each one whose variable is not set. Arguments select variables; the default is all
// but AWS_MIRROR and TERRAGRUNT.
//
// Unless --require is set, what is unavailable is reported and left out, and terraform may come from PATH or conda-forge instead.
// Terragrunt may come from conda-forge. A failed verification is always an error.
package main

import (
	"context"
	"flag"
	"log"
	"os"
	"os/signal"

	"rules_tf_mirror/tests/harness/testtools/fetch"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("fetchtools: ")
	require := flag.Bool("require", false, "fail if a download is unavailable")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := fetch.Variables(ctx, flag.Args(), *require, os.Stdout); err != nil {
		log.Fatal(err)
	}
}
