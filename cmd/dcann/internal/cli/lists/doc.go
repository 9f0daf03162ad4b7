// Package lists runs a command on a list of identifiers in batches, and prints the results as text, JSON or CSV.
package lists
