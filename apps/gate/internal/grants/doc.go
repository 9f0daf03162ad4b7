// Package grants stores grants, checks requests against them, ends them, and signs a receipt for each event. The rules
// themselves are in registry/grant. Start reading at Checker.Authorize.
//
// A file uses only what is declared on its own line and on later lines:
//
//	retention.go         Retention: removes old grants
//	left.go              Set: the grants of a holder who has left
//	grants.go revoke.go  Set: deposits and revocations
//	access.go            Checker: gathers the facts for grant.Check
//	receipts.go          Receipts: signs and lists receipts
package grants
