// Package api is the HTTP server of a registry (DESIGN 12). It uses echo, and has one type of handlers for
// each job. Package registry/wire defines the contract: bodies and statuses. Start at server.go, which lists
// the routes, and go on to resolution.go, which has the main job. frame.go has what all handlers share, and
// local.go what those of a node share.
//
// A read parses its options, waits until this node may answer (barrier.go), takes the answer from the cache
// (cache.go) or renders it from the state (render.go, document.go), and replies. A write checks the size and
// the type of the body (body.go), parses the signed object and checks its signature, and submits it to the
// cluster. Handlers return errors, and errors.go renders all of them.
//
// Clients must not be able to use up the memory and the processors that the node needs for its other work.
// budget.go counts what requests hold at a time, and limits.go what an address asks for. pages.go and
// stream.go write long answers, and body.go reads from slow senders. metrics.go has the metrics of requests.
//
// Most requests read a passport whose answer is in the cache. So that path (identifier in resolution.go, send
// in cache.go) does little more than echo itself. It uses no goroutine, timer, context value or log line, and
// its header values were made when the answer was rendered.
package api
