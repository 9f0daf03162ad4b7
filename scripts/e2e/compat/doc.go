// Package compat compares this tree with the previous release, the last line of scripts/released/commits.
//
// It reads the same interfaces from both: the supported libraries of docs/upgrading.md, the commands and flags in the help, the
// OpenAPI files, the metrics, and the JSON that the scripts in testdata print. Whatever is gone or has another type must be named
// in an upgrade step of the changelog's newest release.
//
// compat_test.go runs the comparison, and steps_test.go decides whether a step names a removal.
package compat
