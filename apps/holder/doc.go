// Package holder implements a passport holder's operations on vaults and
// grants. It is independent of commands and flags. Its errors and warnings
// carry tags (package errtag), from which the program adds a hint.
//
// A Device opens a Passport, whose components do the work. Each calls only those below it in this list:
//
//	Closing, Rescues                close the passport; leave a vault that has shut down
//	Moves, Coalitions, Recovery     other multi-step operations
//	Exports, Edits                  write a copy of all strands; change a strand's settings
//	Successors, Consent             sign grants
//	Links, Trash, Vaults            manage strands and their files
//	Revocations, Grants, Receipts   end, list and verify grants
//	grantStore, gates               saved grants; sessions at gates
//	parties, record                 verified records of organisations and of the passport
//	Device                          the wallet directory, its keys, and the calling program
//
// A multi-step operation derives its next step from the state of the registry
// and the gates, so it can be interrupted and restarted. Data from a gate is
// verified against a proved record before it is signed or shown.
//
// The gate's API calls a strand's folder a place. A successor is a grant that
// replaces another. An ending receipt is a gate's signed record that a grant
// has ended. An upstream server is external storage behind a gate.
//
// The subpackages need no opened passport. Package lifecycle has the rules for a grant's status and its successors.
//
// In addition to the files of wallet.Dir, the wallet directory has these. Each has a version (package walletdir).
//
//	owner.json         the passport, its registry, and the names of this device's keys
//	grants/NAME.json   a grant with its receipts and its company's name; NAME.unreadable if a newer release has signed it
//	unanswered/        a file for each grant that was sent, until its result has been reported
//	gates.json         the providers whose gates have responded
//	moves/ID.json      a moving strand's two folders and the copied files
//	left.json          the old folders of strands that were moved using an export
//	copy.json          the last export, and hashes of the names of files deleted on this device
//	undeletes/         a file for each restore of a single version, until the gate has responded
//	wishes.json        the holder's search criteria for offers (package wishes)
//	passports/ID.json  the last operation that was sent for a passport, and its destination (package walletdir)
//	decoys/ID.json     digests added by other keys, which the holder has confirmed as decoys (package walletdir)
//	checks/ID.json     the notices sent after checks, and when the checks began to fail (package walletdir)
//
// Start reading at device.go.
package holder
