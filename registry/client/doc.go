// Package client talks to one registry over HTTP. It submits operations and statements, fetches records and follows the event
// stream. An error response is decoded into the same *registry.Error that the registry returned, so errors.Is(err,
// registry.Conflict) works across the network.
//
// The client does not verify responses: package resolver verifies what this package fetches. A Client is safe for concurrent use.
//
// Start at New in client.go. The API calls are in write.go, read.go and events.go. baseurls.go chooses a node, and request.go
// sends the request. form.go decides whether a response came from the registry, and refused.go builds the errors.
package client
