// Package formatversion rejects data that was written in the format of a newer release. The error must not describe such data as
// damaged, or the user might delete it.
package formatversion

import (
	"encoding/json/v2"
	"fmt"
)

// Check returns an error if version is higher than maxVersion, which is the newest format version that this release reads.
// dataName names the data, such as "the bundle".
func Check(dataName string, version, maxVersion int) error {
	if version <= maxVersion {
		return nil
	}
	return fmt.Errorf("%s has format version %d, and this release reads up to %d: it is from a newer release, so upgrade dcann",
		dataName, version, maxVersion)
}

// CheckJSON is like Check, but reads the version from the member "v" of a JSON object. It ignores all other members, since a
// newer version may have changed them. It returns nil if document is not such an object.
func CheckJSON(dataName string, document []byte, maxVersion int) error {
	var object struct {
		V int `json:"v"`
	}
	if json.Unmarshal(document, &object) != nil {
		return nil
	}
	return Check(dataName, object.V, maxVersion)
}
