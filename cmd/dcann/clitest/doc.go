// Package clitest has the tests of the whole program: they type commands, and check what a user sees.
// They stand in one package, because each package links the program anew.
package clitest
