// Package cli provides what all dcann commands share: argument checks, global flags, suggestions, prompts and error output. Its
// subpackages hold code that only some commands share. The commands for holders, companies and operators are defined elsewhere.
//
// Code that libraries also need is in cmd/dcann/internal/program.
package cli
