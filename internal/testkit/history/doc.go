// Package history checks the requests and responses that a registry's clients recorded. It verifies that an ideal registry could
// have given the same responses: a single server that handles one request at a time, and never loses an acknowledged write.
//
// It checks one PassportHistory at a time: a passport and every RequestEvent about it. Histories must be short, so that each is
// checked in milliseconds. There are three checks:
//
//   - CheckConsistency replays a passport's writes and linearizable reads against the model in model.go, using porcupine. A lost
//     write, a stale read and a wrong rejection have no linearization. A write whose outcome is unknown may take effect at any
//     later time, or never.
//   - fresh.go checks all reads. No read may be staler than its own Dcann-Staleness header states. No read may miss a write that
//     its min_index covers, so that clients always see their own writes.
//   - LogPositionChecker compares the log positions in the responses for all passports. An operation has one position, and a
//     position has one operation.
//
// The package does no I/O of its own. Its tests include histories that must fail, and histories that must pass.
package history
