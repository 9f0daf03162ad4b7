package federation

import (
	"encoding/json/v2"
	"fmt"
	"strconv"
	"strings"
)

// errLaterSpec means that a file of the root zone uses a later major version of the specification of The Update Framework
// (TUF). Its kind is Unverifiable.
var errLaterSpec = unverifiable("this release reads only version 1 of TUF, so upgrade dcann")

// refusedFile converts the error with which go-tuf rejected a file into an Unverifiable error. The go-tuf library supports only
// major version 1 of TUF, and its error does not distinguish a later version from corruption. To tell them apart, refusedFile
// reads the file's spec_version.
func refusedFile(name string, text []byte, err error) error {
	var file struct {
		Signed struct {
			SpecVersion *string `json:"spec_version"`
		} `json:"signed"`
	}
	if json.Unmarshal(text, &file) != nil || file.Signed.SpecVersion == nil {
		return unverifiable("%s: %v", name, err)
	}

	specVersion := *file.Signed.SpecVersion
	major, _, _ := strings.Cut(specVersion, ".")
	if major == "1" {
		return unverifiable("%s: %v", name, err)
	}
	if n, _ := strconv.Atoi(major); n > 1 {
		return fmt.Errorf("%s has spec_version %.20q: %w", name, specVersion, errLaterSpec)
	}
	return unverifiable("%s has spec_version %.20q: expected 1.MINOR.PATCH", name, specVersion)
}
