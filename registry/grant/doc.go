// Package grant defines the grants with which a holder gives companies access to their data. It does no I/O and reads no clock,
// so wallets, gates and companies all validate a grant with the same code. apps/FORMAT.md specifies every signed format.
//
//	Request      a company's request for a grant, sent in a link
//	Grant        the holder's approval, deposited at the gate of the holder's vault
//	Assertion    authenticates a company or a holder to a gate
//	Check        the gate's decision on each deposit, token and request
//	Receipt      the gate's signed record of an event; a grant's receipts form a chain
//	Attestation  an attestor's confirmation of the holder's identity; a LinkAsk requests it, and a grant carries it
//	Words        a request or a grant in sentences for the holder
//
// Malformed input causes a *registry.Error or a *jws.Error. A rejection by the rules is an *Error, and errors.Is matches its
// Reason. Start reading at check.go.
package grant
