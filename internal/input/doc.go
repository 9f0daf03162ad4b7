// Package input reads what people save and type. It is the one place that is lenient: the parsers behind it, and all
// that is signed or on the wire, stay strict.
//
// It takes what has one meaning, and refuses the rest with a message that names the cause. Start at reader.go for
// files, and at value.go for typed values.
package input
