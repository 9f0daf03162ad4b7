// Package vault defines the HTTP API of a vault's gate, and implements a client for it.
//
// [Discover] checks that a gate belongs to its provider. [Gate.As] returns a [Session] for a holder or a company, which fetches
// tokens as needed. Most companies should use package resolver/company, which builds on this one. The server is package
// apps/gate. The API calls a strand's folder a [Place], and the grant feed [News].
//
// An error response from a gate becomes a *grant.Error, whose grant.Reason can be tested with errors.Is. A failure to reach the
// gate is a *grant.Error with the reason Unreachable. That includes a response from a proxy, whatever its status: see
// [Gate.CheckAnswer].
package vault
