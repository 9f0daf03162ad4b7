package vault

import (
	"fmt"
	"net/http"
)

// HeaderRevision has the Revision of the gate's last write of a file at an upstream. Only the holder gets it.
const HeaderRevision = "Dcann-Revision"

// Revision orders the versions of a file at an upstream, whose own times prove nothing after a restore (apps/FORMAT.md,
// "Files"). Within a series, each version has overwritten the one before it. The zero value is an unknown revision.
type Revision struct {
	Series string `json:"series"`
	Number int64  `json:"number"`
	SHA256 string `json:"sha256"` // hexadecimal. The revision says nothing about content with another digest
}

// String returns the value of HeaderRevision.
func (r Revision) String() string { return fmt.Sprintf("%s %d %s", r.Series, r.Number, r.SHA256) }

// RevisionIn returns the revision of an answer. It is zero if the header is absent or malformed.
func RevisionIn(h http.Header) (r Revision) {
	if _, err := fmt.Sscanf(h.Get(HeaderRevision), "%64s %d %64s", &r.Series, &r.Number, &r.SHA256); err != nil {
		return Revision{}
	}
	return r
}
