package federation

import (
	"fmt"
	"strconv"
	"strings"
)

// errLaterSpec means that a file of the root zone uses a later major version of the specification of The Update Framework
// (TUF). Its kind is Unverifiable.
var errLaterSpec = unverifiable("this release reads only version 1 of TUF, so upgrade dcann")

// checkSpec rejects a signed file unless its spec_version has the major version 1. Another major version may give the
// same fields a different meaning, and go-tuf does not check this. The error's kind is Unverifiable.
func checkSpec(name, specVersion string) error {
	major, _, _ := strings.Cut(specVersion, ".")
	if major == "1" {
		return nil
	}
	if n, _ := strconv.Atoi(major); n > 1 {
		return fmt.Errorf("%s has spec_version %.20q: %w", name, specVersion, errLaterSpec)
	}
	return unverifiable("%s has spec_version %.20q: expected 1.MINOR.PATCH", name, specVersion)
}
