// Package serve is the area that gives the locked providers and modules to terraform and tofu. Code belongs here if with_mirror or a short
// command needs it. Its packages are grouped by job, and a group imports only those below it:
//
//	start     gets the settings, and sets up the command or shell
//	wrapper   stands in for the tool, for one command in one directory
//	fastplan  spares the tool the schemas of large providers
//	copies    fills and replaces the copies of modules and of Terragrunt's sources
//	checkout  finds a directory, and reads its versions
//	packages  fetches and unpacks the packages
//
// fastplan and copies do not import each other. Every group may import inuse, onpath, printer and remember.
//
// The area may import the areas mirror, format and support.
package serve
