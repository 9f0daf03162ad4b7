// Package holder is what the owner of a passport does with her vaults and her grants. The commands dcann wallet,
// vault, grant, receipts, strand edit and strand move only parse and print.
//
// Inventory, Placer, Monitor and the export of a wallet also serve commands that are given a passport and a key.
//
// Work that has several steps asks the registry and the gates which step is next, so it can be interrupted and
// begun again. Nothing that a gate says is signed or shown before it is verified against a proved record.
//
// Beside what wallet.Dir describes, the wallet directory has these files. Each has a version.
//
//	owner.json         the passport, its registry, and the names of this device's keys
//	grants/NAME.json   a grant with its receipts and its company's name
//	wishes.json        what she looks for among offers
//	moves/ID.json      the old place of a strand and what was copied from it, while the strand moves
//	passports/ID.json  the last operation that was sent for a passport, and where to
//	decoys/ID.json     digests of other keys that she has said are no strands
//	checks/ID.json     what the hook of dcann passport check was told, and since when checks fail
//
// Start reading at holder.go.
package holder
