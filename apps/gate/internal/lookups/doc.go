// Package lookups fetches and verifies the registry records of holders, companies and the provider. It also derives the gate's
// own URL and key from the provider's record. Start reading at Resolver.
package lookups
