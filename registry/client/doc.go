// Package client talks to one registry over HTTP. It submits operations and statements, fetches
// records and follows the journal. A refusal by the registry comes back as an equal *registry.Error, so
// errors.Is(err, registry.Conflict) works across the network.
//
// The client does not verify answers: package resolver does, with what this one fetches. A Client is safe for
// concurrent use.
//
// Start at New in client.go. The calls are in write.go, read.go and events.go. baseurls.go chooses the node to
// ask, and request.go asks it. form.go decides whether an answer is the registry's, and refused.go makes the errors.
package client
