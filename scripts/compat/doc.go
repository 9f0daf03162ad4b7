// Package compat checks that programs written against a release keep working (docs/upgrading.md). It compares
// this tree with each commit in scripts/released/commits: exported Go names, commands and flags, exit codes, JSON
// members, routes and metrics. The file exceptions.txt lists the differences that are allowed.
//
// The comparisons build the releases from the project's history, so they are in the second tier:
//
//	go test -tags e2e ./scripts/compat
package compat
