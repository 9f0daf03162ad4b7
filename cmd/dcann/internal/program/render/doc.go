// Package render formats records, proofs and tables as human-readable text.
package render
