package wire

import (
	"bytes"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// The paths to which clients POST signed objects (see Submissions).
const (
	PathOperations  = "/v1/operations"
	PathStatuses    = "/v1/statuses"
	PathAcceptances = "/v1/acceptances"
)

// These paths accept an arrival statement with a bundle attached (proof.Attach), as TypeJSON. A foreign provider sends its
// statements to PathAcceptances in the same form.
const (
	PathArrivals   = "/v1/arrivals"   // the destination registry serves this path, and needs the source's bundle
	PathDepartures = "/v1/departures" // the source registry serves this path, and needs the destination's bundle
)

// PathApprovals accepts an Approval, as TypeJSON of at most MaxApproval bytes.
const (
	PathApprovals = "/v1/approvals"
	MaxApproval   = MaxOperation + MaxStatement + 1<<10
)

// Approval is an organisation's update, together with the "active" status statement that approves the update. A registry applies
// both atomically.
type Approval struct {
	Operation string `json:"operation"` // SD-JWT
	Status    string `json:"status"`    // compact JWS
}

// Disclosures is the body of POST /v1/records/{did}/bundle: see proof.Query.
type Disclosures struct {
	Disclosures []string `json:"disclosures"`
}

// Submission says how clients send one type of signed object to a registry, by POST.
type Submission struct {
	Typ      string // the typ header of the object's JWS
	Path     string
	Type     string // media type
	MaxBytes int
}

// Submissions lists the types of signed objects that clients may send.
var Submissions = []Submission{
	{registry.TypOperation, PathOperations, TypeOperation, MaxOperation},
	{registry.TypStatus, PathStatuses, TypeStatement, MaxStatement},
	{registry.TypAcceptance, PathAcceptances, TypeStatement, MaxStatement},
}

// SubmissionOf returns how to send a signed object. Anything that is not a known statement is sent as
// an operation, so that the registry reports what is wrong with it.
func SubmissionOf(signedObject []byte) Submission {
	if !bytes.Contains(signedObject, []byte("~")) {
		msg, err := jws.Parse(signedObject, MaxStatement)
		i := slices.IndexFunc(Submissions, func(s Submission) bool { return s.Typ == msg.Header().Typ })
		if err == nil && i >= 0 {
			return Submissions[i]
		}
	}
	return Submissions[0]
}
