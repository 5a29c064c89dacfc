// Command cputime runs a command, and appends its CPU seconds, its duration and the working directory to a file:
//
//	cputime FILE COMMAND [ARGUMENT...]
//
// Unlike time(1), on Linux it counts daemons that end before the command does. Bazel's servers are such daemons, and take most of the
// time of an end-to-end test. The caller's count of its children's time then includes them too.
package main

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"time"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("cputime: ")
	if len(os.Args) < 3 {
		log.Fatal("usage: cputime FILE COMMAND [ARGUMENT...]")
	}
	cmd := exec.Command(os.Args[2], os.Args[3:]...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	signal.Notify(make(chan os.Signal, 1), os.Interrupt) // the command gets Ctrl-C too, and has to end before the caller cleans up
	start := time.Now()
	exitCode, cpu, err := run(cmd)
	if err != nil {
		log.Fatal(err)
	}
	if err := record(os.Args[1], cpu, time.Since(start)); err != nil {
		log.Fatal(err)
	}
	os.Exit(exitCode)
}

func record(name string, cpu, elapsed time.Duration) error {
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = fmt.Fprintf(file, "%.1f %.1f %s\n", cpu.Seconds(), elapsed.Seconds(), dir)
	return err
}
