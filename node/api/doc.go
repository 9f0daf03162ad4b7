// Package api is the HTTP server of a registry node. It serves package lookup's routes from the node's replica (records.go), and
// adds the routes that only a node has: writes, events, proofs, histories and searches. Start at server.go, which lists these
// routes. local.go defines the state that their handlers share.
//
// A read handler parses its query, and passes the read barrier (freshness.go). A write handler reads the body, parses the signed
// object, verifies its signature, and submits it to the cluster (operations.go). Package lookup enforces the limits, and renders
// the errors.
package api
