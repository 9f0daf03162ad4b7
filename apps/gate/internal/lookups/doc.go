// Package lookups gets the proved registry records of holders, grantees and the provider, and derives the gate's own URL and
// key from the provider's record. Start reading at Resolver.
package lookups
