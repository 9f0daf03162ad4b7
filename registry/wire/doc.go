// Package wire is a registry's HTTP contract, shared by servers and clients: paths, media
// types, header names, limits, JSON bodies and problem documents. It has the only table of error kinds and
// their HTTP statuses. It opens no connections and keeps no state. The servers are node/api and resolver/server,
// which share internal/lookup. The client is registry/client.
//
// JSON field names are camelCase, times are RFC 3339 in UTC with milliseconds, and absent fields are
// omitted, never null. DID Resolution (resolution.go) follows the W3C's rules instead.
//
// Start at paths.go. Then read record.go for the responses and problem.go for the errors.
package wire
