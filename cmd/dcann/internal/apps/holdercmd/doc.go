// Package holdercmd has a holder's commands: wallet, vault, grant, receipts, link, owed, wish, compare, and finding
// offers.
package holdercmd
