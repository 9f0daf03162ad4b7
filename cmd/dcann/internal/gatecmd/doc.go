// Package gatecmd is dcann gate: the process around the handler of package gate, and the provider's commands.
//
// settings.go has the flags, stores.go opens what they name, and run.go runs the gate. The
// provider's commands (commands.go, backup.go) reach a running gate through its operator's socket (admin.go).
package gatecmd
