// Package e2e holds the helpers that the end-to-end suites share. They provide a TestMain, run commands and servers, and read the
// manual.
//
// Each subdirectory belongs to a suite, and `.ci/run NAME` also runs it alone. README.md describes their harnesses.
package e2e
