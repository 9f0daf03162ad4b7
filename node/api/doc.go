// Package api is the HTTP server of a registry node, and of a resolver. It uses echo. Package registry/wire
// defines the bodies and statuses, and openapi.yaml describes them. Start at server.go, which lists the routes, and continue
// with resolution.go, which resolves a DID. shared.go has the state of all handlers, and local.go that of a node's handlers.
//
// A read parses its query, passes the read barrier (freshness.go), and takes the response from the cache (cache.go) or renders
// it from the state (render.go, document.go). A write reads its body (body.go), parses the signed object, verifies its
// signature, and submits it to the cluster (operations.go). Handlers return errors, and errors.go renders them.
//
// Clients must not be able to exhaust the memory and the processors that the node needs for Raft. limits.go has the rate
// limits, and budget.go the limits on concurrent requests and their memory. throttle.go slows bulk work down while the machine
// is overloaded. pages.go and stream.go write long responses, with deadlines for slow clients.
//
// Most requests read a passport whose response is cached. That hot path (identifier in resolution.go, send in cache.go) uses
// no goroutine, timer, context value or log line, and its header values are formatted when the response is rendered.
package api
