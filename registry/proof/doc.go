// Package proof checks the answers of a registry without trusting the machine that gave them (DESIGN 13). A
// [Bundle] is an answer with everything that proves it. [Verify] checks it, and returns an [Answer] with what
// was proved. A [Trust] says whose signatures that takes.
//
// The package has no I/O, clock or goroutine. Nodes make bundles with it from what they stored; resolvers and
// wallets verify them. Start reading at Verify (verify.go) and Bundle (bundle.go).
//
// # What a bundle proves
//
// A bundle is about one subject of a country's log, usually a record. It proves that, as of a seal at most
// [MaxAge] old,
//
//   - the log has exactly these entries about the record, or none. So no change is missing, not even the
//     last;
//   - the rules of DESIGN 6 allow each of them, and what the record is after all of them;
//   - of a strand, what its provider said last, and whether this still stands;
//   - of a provider, its standing and, if the asker knows its history, its endpoints;
//   - a quorum of witnesses has seen the same log.
//
// It does not prove that the registry accepted every operation that it was sent. It does not show strands
// that the registry keeps from the asker: they look like decoys. The map is right only if auditors replay the
// log, so a quorum needs one. And the log vouches for the first policy in it: nothing shows who could sign
// that one.
//
// # Form
//
// A bundle is one JSON text of at most [MaxBundle] bytes, as strict as everything that is signed
// (jws.DecodeJSON). Bytes are in base64url without padding, and times in ms since 1970. This one says where
// Alice has her purchases; testdata/alice.json has it in full:
//
//	{"v":1,
//	 "log":"c2sp.org/tlog-proof@v1\nindex 9\nCZKJ…\nBEE5…\n\nregistry.example/fr\n10\n6JHl…\n\n— registry.example/fr 12gV…\n…",
//	 "seal":{"root":"0P1t…","epoch":1,"time":1794900008000},
//	 "policy":{"map":"AQAA…","entries":[{"time":1794900000000,"salt":"OXO3…","jws":"eyJh…"}]},
//	 "record":{"id":"did:dcann:fr:b…","map":"AQAA…","entries":[{"time":1794900003000,"salt":"-U8K…","jws":"eyJh…"},…]},
//	 "providers":[{"id":"did:dcann:fr:b…","map":"AQAA…"}],
//	 "strands":[{"disclosure":"WyJx…","map":"AQAA…","chain":"AAAA…","last":{"time":1794900007000,"salt":"ki5d…","jws":"eyJh…"}}]}
//
// Its members are:
//
//	log        C2SP tlog-proof of the seal: its index, hashes, and the checkpoint with all signatures
//	seal       what the last leaf of the log says: root of the map, epoch of the log, time
//	policy     the history of the registry's policy; there if a record has entries to judge
//	record     the history of the record that was asked for
//	version    an operation of the record, if the asker named one; the bundle then shows its strands
//	providers  the histories of the providers of the strands; mostly without entries
//	strands    the strands of the record that the asker may see
//	subject    {"key","map"}: what the map says of any subject, for someone who can compute its key
//	           (that of the root zone also has chain and last, as a strand has)
//
// All but v, log and seal are optional. A history has these members:
//
//	id         of the record; absent for the policy
//	map        what the map says of the subject, and the proof of that (package merkle)
//	from       how many entries the asker remembers, which are left out; absent for 0
//	entries    the others, oldest first; absent if there are none, or if the record was erased
//	more       true if the next page has more entries: see [Join]
//	closings   for each arrival of a passport: log, seal, policy and map of the donor's bundle
//	to         the country to which a passport has moved
//
// An entry has registry time, salt, and the signed object as compact JWS without disclosures. These and its
// type give back the leaf (package merkle). Some operations change the standing of an organisation and have a
// second leaf for that. Its salt is the entry's member standing. "from" counts such an entry twice.
//
// A passport that has moved has the entries of all its countries. After the transfer comes the closing, whose
// signed object is the transfer again, and then the arrival. The trust file or the root zone must name the
// logs of the donors.
//
// A strand has its disclosure, what the map says of it, the last statement of its provider, and the chain
// before that statement. The last two are absent if there is no statement, or if a move has left it behind.
//
// # What Verify checks
//
// In this order. The first thing that is wrong is the error.
//
//  1. log: a log of the trust file signed the checkpoint. The seal is its last leaf.
//  2. The seal is not more than [MaxSkew] ahead. A quorum cosigned, each not more than MaxSkew from the seal.
//     The seal is at most MaxAge old, and so is the moment at which the quorum was complete.
//  3. policy: each version was signed by a key of the one before.
//  4. record, then providers: the record was born in the log's country, or has moved there.
//     The map has this subject, with at least
//     as many entries as were proved before. Entries are allowed by the rules, and their leaves come to what
//     the map says. An erased record has no entries: its count shows that it was deactivated first.
//  5. strands: the digest is in the record. The statement is the last in the log, and of the provider.
//
// # What the asker remembers
//
// A verifier that keeps each [Subject] asks for less and notices more. It gives them to Verify as [Known],
// and asks for what comes after [Subject.From]. An unchanged record then needs no entries, and a changed one
// only the new ones. A registry that takes back what it proved before is found out. Endpoints are only shown
// if the provider's history is known. So if a strand is withheld as [ProviderUnproved], verify the bundle of
// the provider first.
//
// # Trust file
//
// The file has the form of a C2SP tlog-policy. This one demands a cosignature of an auditor and one of two
// witnesses:
//
//	log registry.example/fr+d76815bd+AXZz…
//	witness one witness.example/1+2763e6c7+BCGn…
//	witness two witness.example/2+29f125e4+BCNy…
//	witness auditor auditor.example/1+3b18b27c+BC7h…
//	group witnesses any one two
//	group both all witnesses auditor
//	quorum both
//
// The name in the key of a log is its origin: the host of its operator, the country that it is trusted for
// and, after a restore, the epoch of the log. A witness whose name begins with the same host never counts for
// it. If f of n witnesses may lie, demand k of them with 2k − n > f. "quorum none" is for trials.
package proof
