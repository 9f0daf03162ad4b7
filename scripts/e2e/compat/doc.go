// Package compat checks this tree for incompatible changes since the previous release, which is the last line of
// scripts/released/commits.
//
// It extracts the same interfaces from both versions: the supported libraries of docs/upgrading.md, the commands and flags in the
// help, the OpenAPI files, the metrics, and the JSON that the scripts in testdata print. Every item that was removed or changed
// its type must be named in an upgrade step of the changelog's newest release.
//
// compat_test.go runs the comparison, and steps_test.go decides whether a step names a removal.
package compat
