// Package client talks to one registry over HTTP (DESIGN 12). It submits operations and statements, fetches
// records and follows the journal. A refusal by the registry comes back as an equal *registry.Error, so
// errors.Is(err, registry.Conflict) works across the network.
//
// The client does not verify answers: package resolver does, with what this one fetches. A Client is safe for
// concurrent use.
//
// Start at New in client.go. The calls are in write.go, read.go and events.go. bases.go chooses the node to
// ask. refused.go turns answers that do not hold what was asked for into errors.
package client
