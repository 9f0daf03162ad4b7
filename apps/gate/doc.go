// Package gate enforces a vault's access control. It is an http.Handler that stores grants, and permits exactly the requests that
// they allow (apps/DESIGN.md, section 7). Package registry/vault defines its routes and a client. The command "dcann gate" runs
// it.
//
// A gate keeps its state in a storage.Rows. Files are in a storage.Blobs, or at an upstream: an existing storage server behind
// the gate. Several gates of one provider may share the state and the files. Requests depend on only two things in a gate's
// memory: verified records, and any revocations that the store has failed to save.
//
// # Terms
//
//   - The holder owns a passport and its data. A company reads that data under a grant. The provider runs the gate.
//   - A folder holds the files of one strand. Routes, flags and package vault call it a place.
//   - To deposit a grant is to upload it to the gate. A grant's ending is its revocation or replacement.
//   - The journal is a file of revocations, deletions and blocks. It is replayed after a rollback, in which the store loses
//     commits.
//
// # Layout
//
// This package contains the exported API, the wiring and the HTTP handlers. The logic is in the packages under internal/, which
// DESIGN.md in this directory describes. In those packages, only files.Backend takes an http.ResponseWriter, to stream files and
// listings.
//
// Background jobs delete files only through files.Deleter, which checks that this gate is allowed to delete.
//
// Each change to a passport's rows holds that passport's lock. A change that writes a receipt or a count then takes one company's
// lock, and an erase takes the meter's lock. These locks are never taken in the opposite order.
//
// A change that removes access must call journal.QueueEntryWithNextCounter, and so must a change that undoes such a removal. The
// "replay" package must be able to repeat both kinds of change.
package gate
