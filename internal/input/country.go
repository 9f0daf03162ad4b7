package input

import (
	"errors"
	"fmt"
	"strings"

	"golang.org/x/text/language"

	"github.com/dcann/dcann/registry"
)

// Country parses a code of ISO 3166-1 in any case, also one of three letters. Like registry.ParseCountry, it takes any
// two letters: see Doubt. The error does not quote typed.
func Country(typed string) (registry.Country, error) {
	code := lower(Token(typed))
	if region, err := language.ParseRegion(code); err == nil && lower(region.ISO3()) == code && region.IsCountry() {
		code = lower(region.String())
	}
	country, err := registry.ParseCountry(code)
	if err != nil {
		return "", errors.New("expected the two letters of a country in ISO 3166-1, such as de")
	}
	return country, nil
}

// Doubt says why a country is probably not what was meant. It returns "" for a code that ISO 3166-1 has assigned, or
// has left to users.
func Doubt(c registry.Country) string {
	// Reserved for places without a code of their own, or withdrawn without one successor.
	const unassigned = "ac an cp cq cs dg ea eu ez fq ic nt pc su ta un yu"
	region, err := language.ParseRegion(string(c))
	meant := lower(region.Canonicalize().String())
	switch {
	case c.UserAssigned():
		return ""
	case c == "el": // Greece in the documents of the European Union
		meant = "gr"
	case err != nil, !region.IsCountry() && meant == string(c), strings.Contains(unassigned, string(c)):
		return fmt.Sprintf("%s is not the code of a country in ISO 3166-1 (xa to xj are for tests)", c)
	case meant == string(c):
		return ""
	}
	return fmt.Sprintf("%s is not the code of a country in ISO 3166-1: did you mean %s?", c, meant)
}
