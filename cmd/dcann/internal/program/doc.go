// Package program is one run of dcann, without its commands. A Session holds the streams, the environment and the shared
// flags, reads keys, and makes the clients of registries and vaults. The package also has the exit codes, usage errors,
// and the reading of typed values.
//
// Start with Session in session.go.
package program
