// Package compat checks this tree for incompatible changes since the previous release. The last line of scripts/released/commits
// names that release.
//
// The package extracts the same interfaces from both versions: the supported libraries of docs/upgrading.md, the commands and
// flags in the help, the OpenAPI files, the metrics, and the JSON output of the scripts in testdata. If an item was removed or
// has changed its type, an upgrade step of the changelog's newest release must name that item.
//
// compat_test.go runs the comparison, and steps_test.go decides whether a step names a removal.
package compat
