package vault

import (
	"fmt"
	"net/http"
)

// HeaderRevision carries the Revision of the gate's last write to a file at an upstream. It is sent only to the holder.
const HeaderRevision = "Dcann-Revision"

// Revision orders the versions of a file at an upstream, because the upstream's own timestamps are unreliable after a restore
// (apps/FORMAT.md, "Files"). Number increases with each write by the gate. A new Series begins if anything else has changed the
// file since the gate's last write. The zero value is an unknown revision.
type Revision struct {
	Series string `json:"series"`
	Number int64  `json:"number"`
	SHA256 string `json:"sha256"` // hexadecimal; the revision applies only to content with this digest
}

// String returns the value of HeaderRevision.
func (r Revision) String() string { return fmt.Sprintf("%s %d %s", r.Series, r.Number, r.SHA256) }

// RevisionIn parses HeaderRevision. It returns the zero Revision if the header is absent or malformed.
func RevisionIn(h http.Header) (r Revision) {
	if _, err := fmt.Sscanf(h.Get(HeaderRevision), "%64s %d %64s", &r.Series, &r.Number, &r.SHA256); err != nil {
		return Revision{}
	}
	return r
}
