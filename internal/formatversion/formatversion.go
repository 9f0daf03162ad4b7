// Package formatversion refuses data that a newer release wrote. The error must not call such data damaged, or the user
// might delete it.
package formatversion

import (
	"encoding/json/v2"
	"fmt"
)

// Check returns an error if version is higher than known, which is the newest format version that this release reads. The "what"
// argument names the data, such as "the bundle".
func Check(what string, version, known int) error {
	if version <= known {
		return nil
	}
	return fmt.Errorf("%s has format version %d, and this release reads up to %d: it is from a newer release, so upgrade dcann",
		what, version, known)
}

// CheckJSON is like Check, but reads the version from the member "v" of a JSON object. It ignores all other members, since a
// newer version may have changed them. It returns nil if text is not such an object.
func CheckJSON(what string, text []byte, known int) error {
	var object struct {
		V int `json:"v"`
	}
	if json.Unmarshal(text, &object) != nil {
		return nil
	}
	return Check(what, object.V, known)
}
