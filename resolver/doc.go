// Package resolver resolves data passports without trusting any node. It is the package that a company imports:
//
//	trust, err := resolver.Pinned(trustFile, "https://registry.example")
//	r := resolver.New(trust, resolver.Options{Cache: resolver.Dir("/var/lib/shop/dcann")})
//	passport, err := r.Resolve(ctx, did)
//
// Every answer, including an absence, is verified against the registry's signed log. An error has one [Kind], which says what a
// caller may conclude. The package does not depend on a storage engine, Raft or a web server.
//
// # What a resolver remembers
//
// Package proof verifies a single answer. A resolver also compares each answer with earlier ones:
//
//   - A checkpoint must be consistent with the largest one seen so far. If the two checkpoints prove a fork, the resolver stores
//     the evidence and rejects all answers from that log, including cached ones.
//   - The first checkpoint of a log is compared with those of the witnesses that have a URL in the trust file. This detects a
//     fork that is shown only to new clients. At least one witness must return a checkpoint or report that it has none. If the
//     trust file says "quorum none", either one witness must return a checkpoint, or all must report that they have none.
//   - No subject (a record, a strand, the policy) may have fewer log entries than were proved before. This stops a registry from
//     rolling back a proved change, such as a withdrawal.
//   - If a restore has lost a proved change, the record is rejected (Error.Lost) until the change is signed again. The registry's
//     operator must sign a lost status, and the record's owner any other change. If the loss is in a strand or its provider, only
//     that strand is withheld.
//   - After a restore, the registry has a log with a new origin, which the trust file must name. Once the resolver has seen the
//     new log, it rejects the old one, and sets Proof.Restarted in its results.
//
// All of this state is stored in a [Cache]. With [Dir] it survives restarts, and several processes can share it. Verified
// histories stay in memory, so that a lookup fetches only the new entries of a long history. They take at most 144 MiB.
//
// # Freshness
//
// A result is based on a seal (a signed timestamp) that is at most Options.MaxAge old. The result is served from the cache for
// Options.Refresh. During an outage it is served for longer, up to the age Options.MaxStale, with Proof.Stale set. An outage is a
// failure that does not suggest misbehaviour. These failures count as outages: no response, a response from some other server,
// and a proof whose only fault is its age or missing cosignatures. An unknown key counts too, until the root zone has been
// refreshed. An invalid answer evicts the cached one.
//
// For the countries in Options.Follow, the resolver reads the log itself. A change then invalidates a cached answer within
// seconds, and the answer for an unchanged record stays cached for up to a day.
//
// # Several countries
//
// A passport that has moved is followed to its new country, even after the old country has left a [Federation]. The record of a
// foreign provider is verified against its own country's log. At most 128 fetches for one country run at a time, and concurrent
// calls for the same record share one fetch.
//
// # Availability
//
// A stalled request is sent again on another connection. If a node is slow, the next node is queried in parallel.
// docs/guides/lookups.md states what callers can rely on.
//
// To read the code, start at Resolver.Find. DESIGN.md in this directory maps its parts.
package resolver
