// Package e2e holds the helpers that the end-to-end suites share. They provide a TestMain, run commands and servers, and read the
// manual.
//
// Each subdirectory is a suite, which `.ci/run NAME` runs. README.md describes their harnesses.
package e2e
