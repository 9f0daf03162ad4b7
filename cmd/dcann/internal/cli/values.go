package cli

import (
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry/grant"
)

var AssuranceLevels = []string{string(grant.AssuranceLow), string(grant.AssuranceSubstantial), string(grant.AssuranceHigh)}

// AbsolutePath returns path as an absolute path, or unchanged if that fails.
func AbsolutePath(path string) string {
	if full, err := filepath.Abs(path); err == nil {
		return full
	}
	return path
}

var IdentityLinkKinds = []string{string(grant.LinkPassport), string(grant.LinkMobile), string(grant.LinkBroadband), string(grant.LinkBank)}

var ErrNoWallet = errtag.Usagef("there is no wallet directory: name one with --wallet")

// ExpandVocabularyTerms prefixes baseURI to each vocabulary term that is not already a full URI. Flags accept the short form.
func ExpandVocabularyTerms(baseURI string, terms []string) []string {
	full := make([]string, len(terms))
	for i, term := range terms {
		full[i] = term
		if !strings.Contains(term, ":") {
			full[i] = baseURI + term
		}
	}
	return full
}
