// Package lookup is the HTTP API that nodes and resolvers share: DID Resolution, records, JWK Sets, batches, the home page and
// monitoring. A Server gets its records from a RecordSource. Packages node/api and resolver/server each implement a RecordSource,
// and add routes of their own. Package registry/wire defines the bodies and statuses, and openapi.yaml describes all routes of
// both servers. Start at server.go, which lists the shared routes, and continue with resolution.go, which resolves a DID.
//
// To serve a read, a handler parses the query, and waits at the source's read barrier. The response then comes from the cache
// (cache.go), or is rendered from a view (render.go, document.go). Handlers use the Echo framework. They return errors, which
// errors.go turns into responses.
//
// Clients must not be able to exhaust the memory and CPU that a node needs for Raft, so all handlers share one Resources value.
// limits.go implements the rate limits, and budget.go limits concurrent requests and their memory. throttle.go slows bulk work
// down while the machine is overloaded. pages.go and stream.go write long responses, with deadlines for slow clients.
//
// Most requests read a passport whose response is cached. That hot path consists of the functions "identifier" (resolution.go)
// and "send" (cache.go). It uses no goroutine, timer, context value or log line, and its header values are preformatted.
package lookup
