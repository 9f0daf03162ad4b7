package attest

import (
	"cmp"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/registry/grant"
)

// NormaliseClaims selects the claims for the given kind of link from rawClaims, and converts them to the form that an
// attestation requires. It derives age_over_18 from the birthdate claim, and the name claim from given_name and family_name. A
// malformed claim is omitted and reported in the error; the valid claims are still returned.
func NormaliseClaims(kind grant.LinkKind, rawClaims map[string]any, now time.Time) (claims map[string]any, invalidErr error) {
	claims = map[string]any{}
	for _, name := range kind.Claims() {
		value, ok := rawClaims[name]
		if !ok || value == nil {
			value = derived(name, rawClaims, claims, now)
			if value == nil {
				continue
			}
		}

		if name == "birthdate" && inFuture(value, now) {
			invalidErr = errors.Join(invalidErr, errors.New("the claim birthdate: the date is in the future"))
			continue
		}
		value = tidy(name, value, now)
		if err := kind.CheckClaim(name, value); err != nil {
			invalidErr = errors.Join(invalidErr, cmp.Or(cause(name, value), err))
			continue
		}
		claims[name] = value
	}
	return claims, invalidErr
}

func inFuture(value any, now time.Time) bool {
	text, _ := value.(string)
	day, err := time.Parse(time.DateOnly, strings.TrimSpace(text))
	return err == nil && day.After(now)
}

var ibanForm = regexp.MustCompile(`^[A-Z]{2}[0-9]{2}[A-Z0-9]{11,30}$`)

// cause explains why a normalised value was rejected. It returns nil if CheckClaim's error is specific enough. The explanation
// must not contain the rejected value, because it is written to the server log.
func cause(name string, value any) error {
	switch text, _ := value.(string); {
	case name != "iban":
		return nil
	case ibanForm.MatchString(text):
		return errors.New("the claim iban: the check digits do not match, so a character is wrong or missing")
	}
	return errors.New("the claim iban: expected two letters, two check digits, and 11 to 30 letters or digits")
}

// The function derived computes a missing claim from other claims. It returns nil if the claim cannot be computed.
func derived(name string, known, claims map[string]any, now time.Time) any {
	given, _ := known["given_name"].(string)
	family, _ := known["family_name"].(string)
	date, _ := claims["birthdate"].(string)
	born, err := time.Parse(time.DateOnly, date)
	switch {
	case name == "name" && family != "":
		return given + " " + family
	case name == "age_over_18" && err == nil:
		return !now.Before(born.AddDate(18, 0, 0))
	}
	return nil
}

var (
	lineEnds  = regexp.MustCompile(`\s*[\r\n]\s*`)
	trunkZero = regexp.MustCompile(`\(0\)`) // matches the "(0)" in "+49 (0)30 …"
	separator = strings.NewReplacer("-", "", ".", "", "/", "", "(", "", ")", "")
)

// tidy converts common spellings of a claim's value to the canonical form. It leaves an unrecognised value for CheckClaim to
// reject.
func tidy(name string, value any, now time.Time) any {
	if parts, ok := value.(map[string]any); ok && name == "address" {
		parts = maps.Clone(parts)
		for part, text := range parts {
			parts[part] = tidy("", text, now)
			if text == nil || parts[part] == "" || !slices.Contains(AddressClaimFields, part) {
				delete(parts, part)
			}
		}
		return parts
	}

	text, ok := value.(string)
	if !ok {
		return value
	}
	text = lineEnds.ReplaceAllString(strings.TrimSpace(text), ", ")
	switch name {
	case "phone_number":
		text = separator.Replace(trunkZero.ReplaceAllString(input.CleanToken(text), ""))
		if rest, international := strings.CutPrefix(text, "00"); international {
			return "+" + rest
		}
	case "iban":
		return strings.ToUpper(input.CleanToken(text))
	case "birthdate":
		if text < "1900" || text > now.Format(time.DateOnly) { // OpenID Connect writes an unknown year as 0000
			return nil
		}
	case "age_over_18":
		if yes, err := input.ParseBool(text); err == nil {
			return yes
		}
	case "address":
		return map[string]any{"formatted": text}
	}
	return text
}

// AddressClaimFields lists the members of the address claim, in display order.
var AddressClaimFields = []string{"formatted", "street_address", "postal_code", "locality", "region", "country"}

// FormatClaims returns the claims of an attestation as one line, such as: phone_number=+33612345678.
func FormatClaims(a grant.Attested) string {
	var all []string
	for _, name := range a.Kind.Claims() {
		switch value := a.Claims[name].(type) {
		case string:
			all = append(all, name+"="+value)
		case bool:
			all = append(all, name+"="+map[bool]string{true: "yes", false: "no"}[value])
		case map[string]any:
			var parts []string
			for _, part := range AddressClaimFields {
				if text, ok := value[part].(string); ok {
					parts = append(parts, text)
				}
			}
			all = append(all, name+"="+strings.Join(parts, ", "))
		}
	}
	return strings.Join(all, "; ")
}
