// Package cli has what all commands of dcann share: the checks of arguments, the global flags, suggestions, prompts, and the
// printing of errors. The packages below it have what only some share. None of them has a command of its own audience.
//
// What libraries need too is in cmd/dcann/internal/program.
package cli
