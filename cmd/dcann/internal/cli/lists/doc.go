// Package lists answers a list of identifiers in batches, as text, JSON or CSV.
package lists
