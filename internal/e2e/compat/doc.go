// Package compat checks that programs written against a release keep working (docs/upgrading.md).
//
// testdata/promised has one list for each kind of promise, with a section for each release: exported Go, JavaScript and Python
// names, commands and flags, routes, JSON members and metrics. The tests fail if this tree lacks a line. exceptions.txt lists the
// differences that are allowed, and additions.txt the new names in packages that must not grow by accident.
// Routes and the names of metrics are checked in the first tier, and the rest in the second.
//
// The flag -store writes the lists of a release, from its source and its program.
package compat
