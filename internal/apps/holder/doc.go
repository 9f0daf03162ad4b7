// Package holder is what the owner of a passport does with her vaults and her grants. It knows no command and no flag. Its
// errors and warnings carry tags (package errtag), and the program adds the way out.
//
// A Device opens a Passport, whose parts do the work. Calls go only downwards:
//
//	Closing, Rescues                close the passport; leave a vault that has shut down
//	Moves, Coalitions, Recovery     other work of several steps
//	Exports                         write a copy of all strands
//	Successors, Consent             sign grants
//	Links, Trash, Vaults            her strands and what is in them
//	Revocations, Grants, Receipts   end, list and verify grants
//	grantStore, gates               the kept grants; her sessions at gates
//	parties, record                 what is proved of organisations, and of her passport
//	Device                          the wallet directory, its keys, and the program around it
//
// Work that has several steps asks the registry and the gates which step is next, so it can be interrupted and
// begun again. Nothing that a gate says is signed or shown before it is verified against a proved record.
//
// The subpackages need no opened passport. lifecycle has the rules for a grant's status and its successors.
//
// Beside what wallet.Dir describes, the wallet directory has these files. Each has a version (package walletdir).
//
//	owner.json         the passport, its registry, and the names of this device's keys
//	grants/NAME.json   a grant with its receipts and its company's name; NAME.unreadable if a newer release has signed it
//	unanswered/        a file for each grant that was sent, until she has been told the result
//	gates.json         the providers whose gates have answered
//	moves/ID.json      the two places of a moving strand, and what was copied; an earlier gate notes neither
//	wishes.json        what she looks for among offers (package wishes)
//	passports/ID.json  the last operation that was sent for a passport, and where to (package passports)
//	decoys/ID.json     digests of other keys that she has said are no strands (package inventory)
//	checks/ID.json     what she was told after checks, and since when they fail (package monitor)
//
// Start reading at device.go.
package holder
