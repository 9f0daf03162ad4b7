// Package clitest tests the whole dcann program: the tests run commands, and check the output that a user sees. They share one
// package, because linking the program for each of many test packages would be slow.
package clitest
