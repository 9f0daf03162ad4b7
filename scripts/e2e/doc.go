// Package e2e has what the end-to-end suites share: their TestMain, running commands and servers, and reading the manual.
//
// `.ci/run NAME` runs one of the directories below. README.md describes their harnesses.
package e2e
