// Package grant has the permissions that a person gives (DESIGN 7). It does no I/O and reads no clock, so a
// wallet, a gate and a company judge a permission by the same code. internal/apps/FORMAT.md specifies every signed text.
//
//	Request      a company asks, in a link
//	Grant        the holder says yes, and deposits that at the gate of her vault
//	Assertion    a company or a holder proves to a gate who it is
//	Check        the gate decides, for each deposit, token and request
//	Receipt      the gate says what happened; the receipts of a grant are a chain
//	Attestation  an attestor confirms an identity of the holder; a LinkAsk asks for it, and a grant shows it
//	Words        a request or a grant as a person reads it
//
// A text of the wrong form gets a *registry.Error or a *jws.Error. A refusal by the rules is an *Error, and
// errors.Is finds its Reason. Start reading at check.go.
package grant
