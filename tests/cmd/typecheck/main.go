// Command typecheck type-checks the packages of a Go module, with their tests, for other platforms:
//
//	typecheck DIRECTORY OS/ARCH...
//
// It takes seconds, whereas `GOOS=… go vet` first compiles every dependency for that platform.
package main

import (
	"log"
	"os"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("typecheck: ")
	if len(os.Args) < 3 {
		log.Fatal("usage: typecheck DIRECTORY OS/ARCH...")
	}
	exitCode := 0
	for _, platform := range os.Args[2:] {
		problems, err := check(os.Args[1], platform)
		if err != nil {
			log.Fatalf("%s: %v", platform, err)
		}
		for _, problem := range problems {
			log.Printf("%s: %s", platform, problem)
			exitCode = 1
		}
	}
	os.Exit(exitCode)
}
