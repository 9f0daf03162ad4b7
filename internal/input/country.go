package input

import (
	"errors"
	"fmt"
	"strings"

	"golang.org/x/text/language"

	"github.com/dcann/dcann/registry"
)

// ParseCountry parses a two- or three-letter ISO 3166-1 code, ignoring case. Like registry.ParseCountry, it accepts any two
// letters; SuspiciousCountryWarning detects unassigned codes. The error does not include the input.
func ParseCountry(userInput string) (registry.Country, error) {
	code := lower(CleanToken(userInput))
	if region, err := language.ParseRegion(code); err == nil && lower(region.ISO3()) == code && region.IsCountry() {
		code = lower(region.String())
	}
	country, err := registry.ParseCountry(code)
	if err != nil {
		return "", errors.New("expected the two letters of a country in ISO 3166-1, such as de")
	}
	return country, nil
}

// SuspiciousCountryWarning explains why a country code is probably a mistake. It returns "" for an assigned ISO 3166-1 code, and
// for a code in the standard's user-assigned range.
func SuspiciousCountryWarning(c registry.Country) string {
	// These codes name no current country: ISO has reserved them, or has withdrawn them without a single successor.
	const unassigned = "ac an cp cq cs dg ea eu ez fq ic nt pc su ta un yu"
	region, err := language.ParseRegion(string(c))
	meant := lower(region.Canonicalize().String())
	switch {
	case c.UserAssigned():
		return ""
	case c == "el": // the European Union's code for Greece
		meant = "gr"
	case err != nil, !region.IsCountry() && meant == string(c), strings.Contains(unassigned, string(c)):
		return fmt.Sprintf("%s is not the code of a country in ISO 3166-1 (xa to xj are for tests)", c)
	case meant == string(c):
		return ""
	}
	return fmt.Sprintf("%s is not the code of a country in ISO 3166-1: did you mean %s?", c, meant)
}
