// Package resolver resolves data passports, and believes no node (DESIGN 13). It is the package that a
// company imports:
//
//	trust, err := resolver.Pinned(trustFile, "https://registry.example")
//	r := resolver.New(trust, resolver.Options{Cache: resolver.Dir("/var/lib/shop/dcann")})
//	passport, err := r.Resolve(ctx, did)
//
// Every answer is verified against the registry's signed log, absence too. An error has one [Kind], which
// says what a caller may conclude. The package brings no storage engine, Raft or web server with it.
//
// # What a resolver remembers
//
// Package proof checks one answer. A resolver also holds each answer against the earlier ones:
//
//   - A checkpoint must be of the same log as the largest one so far. If it is proved not to be, the evidence is
//     kept, and nothing of that log is accepted any more, not even from the cache.
//   - The first checkpoint of a log is compared with those of the witnesses whose addresses the trust file has.
//     One must show one, or say that it has none; under "quorum none", all must say that.
//     So a fork that is shown only to newcomers is found.
//   - No subject may have fewer entries than were proved before, even after a restore. So a proved withdrawal
//     stays. If a restore has lost a change of a strand or its provider, only that strand is withheld.
//   - After a restore, the registry has a log with a new origin, which the trust file must name. Once that log
//     was seen, the old one is refused, and results say Restarted.
//
// All of this is in a [Cache]. With [Dir] it survives restarts, and several processes can share it.
//
// # Freshness
//
// A result is as of a seal that is at most Options.MaxAge old. It comes from the cache for Options.Refresh,
// and longer only during an outage: then it says Proof.Stale, and may be as old as Options.MaxStale. An outage
// is a failure that says nothing against the registry: no answer, an answer of another server, a proof that is
// too old, one that only lacks cosignatures, or a new key until the root zone was refreshed for it. A false answer
// removes the cached one.
//
// # Several countries
//
// A passport that has moved is followed to its new country, also after the old one has left a [Federation].
// A provider in another country is proved there. At most
// 32 fetches for one country are under way, and callers who want the same record share one.
//
// # Layers
//
// Start reading at Resolver.Find. There are three layers, and each calls only the one below it:
//
//   - find.go follows moves. search.go finds a passport whose country has left, and providers.go proves the
//     providers of other countries.
//   - cached.go answers for one country from the cache, and alone reads and writes cached answers.
//   - fetch.go asks the nodes of one country, within the limits of guard.go. lookup.go verifies what one node
//     says, continuity.go compares checkpoints, and counts.go compares subjects. settle.go hands each answer to the
//     cache before it writes its counts. For a [Batch], ahead.go fetches bundles in groups, and common.go checks once
//     what they have in common.
//
// damage.go finds stored values that are damaged.
package resolver
