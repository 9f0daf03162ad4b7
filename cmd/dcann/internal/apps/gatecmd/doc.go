// Package gatecmd is dcann gate: the role of package gate in the runtime of package server, and the provider's commands.
//
// settings.go has the flags, stores.go opens what they name, and run.go opens the gate. The
// provider's commands (commands.go, backup.go) reach a running gate through its operator's socket, which package admin serves.
package gatecmd
