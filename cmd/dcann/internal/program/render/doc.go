// Package render prints records, proofs and tables for people.
package render
