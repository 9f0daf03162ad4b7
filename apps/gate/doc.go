// Package gate is the access control of a vault: an http.Handler that stores grants, and lets through exactly what they
// allow (apps/DESIGN.md, section 7). Package registry/vault has its routes and a client. The command dcann gate runs it.
//
// A gate keeps its state in a storage.Rows. Files are in a storage.Blobs, or at an upstream: an existing storage server
// behind the gate. Several gates of one provider may share both. A gate keeps nothing in memory that a request depends on,
// except proved records, and revocations that the store has failed to save.
//
// # Terms
//
//   - The holder owns a passport and its data. The grantee is the company that a grant is for. The provider runs the gate.
//   - A place is the folder of one strand of a holder.
//   - To deposit a grant is to upload it to the gate. Its ending is its revocation or replacement.
//   - The journal is a file of revocations, deletions and blocks. It repairs a rollback, in which the store loses commits.
//
// # Layout
//
// This package has the exported names, the wiring and the HTTP handlers.
// The work is done in the packages below internal/. DESIGN.md beside this file has a map of them. Among them, only a
// files.Backend takes an http.ResponseWriter, to stream files and listings to it.
//
// A routine job deletes a file only through files.Deleter, which asks whether this gate may delete.
//
// Each change to a passport's rows holds that passport's lock. A change that writes a receipt or a count then
// takes the lock of one grantee, and an erase takes the meter's lock. No change takes these locks in the other order.
//
// A change that takes access away, or undoes such a change, calls journal.RecordEntry, and package replay must be able to
// repeat it.
package gate
