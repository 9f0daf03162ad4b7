// Package holdercmd implements the holder's commands: wallet, vault, grant, receipts, link, owed, wish and compare, and the
// holder's subcommands of offer, strand and passport.
package holdercmd
