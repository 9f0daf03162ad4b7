// Package gatecmd implements "dcann gate", which runs a gate server. It also implements the provider's admin commands.
//
// settings.go has the flags, stores.go opens the configured stores, and run.go starts the gate. The admin commands (commands.go,
// backup.go) call a running gate through its admin socket, which package admin serves.
package gatecmd
