// Package limit bounds what the clients of a server may use. Nodes, resolvers and gates share it.
//
// [Clients] tells the [Source] of a request, also behind proxies. [Rates] count how often a source does
// something, and a [Budget] counts what its requests hold at a time. All counts exist only in memory, and their
// tables have a bounded size. Start reading at address.go.
package limit
