// Package input leniently parses files that people edit and values that they type. It is the only lenient layer: the underlying
// parsers, and everything that is signed or on the wire, stay strict.
//
// It accepts input that is unambiguous, and rejects the rest with a message that names the problem. Start at reader.go for files,
// and at value.go for typed values.
package input
