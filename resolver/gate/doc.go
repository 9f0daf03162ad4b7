// Package gate is the gate of a vault: an http.Handler that keeps grants, and lets through exactly what they
// allow (DESIGN 7). Package registry/vault has its routes and a client. The command dcann gate runs it.
//
// A gate keeps its state in a storage.Rows. Files lie in a storage.Blobs, or in a vault behind the gate. Several
// gates of one provider may share both: a gate keeps nothing in memory that a request depends on, except
// proved records.
//
// A request passes three steps, and each calls only the next:
//
//	handler.go, token.go, client.go             which route, who asks
//	places.go, grants.go, access.go             what is allowed; package grant decides, on records from parties.go
//	receipts.go, stored.go, proxied.go, rows.go what is kept
//
// Each change of a passport's rows holds the lock of that passport. A change that writes a receipt then takes
// the lock of one grantee. No change takes them in the other order.
package gate
