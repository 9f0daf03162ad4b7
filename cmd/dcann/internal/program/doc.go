// Package program provides what all dcann commands share. A Session holds the streams, the environment and the global flags of
// one run, reads keys, and creates registry and vault clients. The package also defines the exit codes and usage errors, and
// parses user input.
//
// Start with Session in session.go.
package program
