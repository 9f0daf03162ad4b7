// Package vault is the HTTP contract of a vault's gate, and a client of it.
//
// [Discover] checks that a gate is the provider's. [Gate.As] returns a [Session] of a holder or of a company,
// which gets tokens as it needs them. Companies usually want package resolver/company, which builds on this.
// The server is package apps/gate.
//
// A gate's refusal is a *grant.Error, and errors.Is finds its grant.Reason. So is a failure to reach the gate:
// its reason is Unreachable. That includes an answer of a proxy, whatever its status: see [Gate.CheckAnswer].
package vault
