// Package parties gets the proved registry records of holders, grantees and the provider, and derives the gate's own URL and
// key from the provider's record. Start reading at Resolver.
//
// A file uses only what is declared on its own line and on later lines:
//
//	issuers.go                                        Issuers: the gate's URL, and its former one after a move
//	provider.go provider_url.go provider_rotation.go  Provider: the provider's record and key
//	parties.go failures.go restore.go                 Resolver: looks records up, and caches them
package parties
