// Package e2e has what the end-to-end suites share: their TestMain, running commands and servers, and reading the manual.
//
// Each directory below is one suite, and `.ci/run NAME` runs it. README.md describes their harnesses.
package e2e
