// Package limit limits the resources that a server's clients may use. Nodes, resolvers and gates share it.
//
// [ClientIdentifier] determines the [ClientSource] of a request, even behind proxies. [RateLimiter] limits a source's request
// rate, and a [ResourceBudget] limits the resources that a source's concurrent requests hold. All counters are in memory, in
// tables of bounded size. Start reading at address.go.
package limit
