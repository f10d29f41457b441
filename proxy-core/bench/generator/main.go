// Generator is the load and the origin of the benchmark's feature scenarios. It checks every body that it receives.
//
//	generator origin BODIES HTTP HTTPS UDP PEM   serves at the three addresses, with the certificate and key in PEM
//	generator load BODIES                        runs each line of its input, a JSON list of jobs, and prints their outcomes
//
// BODIES is a directory with one file for each named body.
package main

import (
	"log"
	"os"
)

func main() {
	log.SetFlags(0)
	if err := run(os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}

func run(arguments []string) error {
	isOrigin := len(arguments) == 6 && arguments[0] == "origin"
	if !isOrigin && (len(arguments) != 2 || arguments[0] != "load") {
		log.Fatal("usage: generator origin BODIES HTTP HTTPS UDP PEM | generator load BODIES")
	}
	content, err := readBodies(arguments[1])
	if err != nil {
		return err
	}
	if isOrigin {
		return serveOrigin(content, arguments[2], arguments[3], arguments[4], arguments[5])
	}
	return runJobs(content, os.Stdin, os.Stdout)
}
