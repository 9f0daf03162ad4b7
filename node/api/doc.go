// Package api is the HTTP server of a registry node. It serves the lookups of package lookup from the node's replica
// (records.go), and adds the routes that only a node has: writes, events, proofs, histories and searches. Start at server.go,
// which lists these routes. local.go has the state of their handlers.
//
// A read parses its query, and passes the read barrier (freshness.go). A write reads its body, parses the signed object, verifies
// its signature, and submits it to the cluster (operations.go). Package lookup has the limits, and renders the errors.
package api
