package grant

import (
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/dcann/dcann/registry/dpv"
)

// LinkKind is the kind of identity that an attestor confirms.
type LinkKind string

// The kinds of identity link. apps/FORMAT.md lists their claims.
const (
	LinkPassport  LinkKind = "passport" // a government-issued passport or identity card
	LinkMobile    LinkKind = "mobile"
	LinkBroadband LinkKind = "broadband"
	LinkBank      LinkKind = "bank"
)

const vctPrefix = LinkDetailType + ":"

var linkKinds = map[LinkKind]struct {
	label  string
	claims []string
}{
	LinkPassport:  {"passport or identity card", []string{"given_name", "family_name", "birthdate", "age_over_18"}},
	LinkMobile:    {"mobile contract", []string{"phone_number"}},
	LinkBroadband: {"broadband contract", []string{"name", "address"}},
	LinkBank:      {"bank account", []string{"name", "iban"}},
}

// ParseLinkKind parses a kind of identity link, given by name or by its vct (credential type). The error's kind is Invalid.
func ParseLinkKind(s string) (LinkKind, error) {
	k := LinkKind(strings.TrimPrefix(s, vctPrefix))
	if _, ok := linkKinds[k]; !ok {
		return "", invalid("%.40q is not a kind of identity link: expected passport, mobile, broadband or bank", s)
	}
	return k, nil
}

// kindOf parses a JWT's vct claim. Unlike ParseLinkKind, it requires vctPrefix.
func kindOf(vct string) (LinkKind, error) {
	k, err := ParseLinkKind(vct)
	if err != nil || k.VCT() != vct {
		return "", invalid("the attestation's type (the field 'vct') is %.40q: expected %s followed by passport, mobile, "+
			"broadband or bank",
			vct, vctPrefix)
	}
	return k, nil
}

// VCT returns the kind's credential type, as it appears in a JWT's vct claim.
func (k LinkKind) VCT() string { return vctPrefix + string(k) }

// Claims returns the names of the claims that a link of this kind may have.
func (k LinkKind) Claims() []string { return slices.Clone(linkKinds[k].claims) }

func (k LinkKind) checkName(claim string) error {
	if all := linkKinds[k].claims; !slices.Contains(all, claim) {
		return invalid("an identity link of the kind %s has no claim %.40q: expected %s", k, claim, strings.Join(all, ", "))
	}
	return nil
}

// CheckClaim checks that this kind of link allows the claim, and that the value has the claim's format. A value is a string or a
// bool, except that an address is a map[string]any of strings. The error's kind is Invalid, and its message never includes the
// value.
func (k LinkKind) CheckClaim(claimName string, value any) error {
	if err := k.checkName(claimName); err != nil {
		return err
	}
	if c := linkClaims[claimName]; !c.valid(value) {
		return invalid("invalid value for the claim %s: expected %s", claimName, c.form)
	}
	return nil
}

// Assurance says how thoroughly an attestor has verified a person's identity.
type Assurance string

// The eIDAS assurance levels, lowest first.
const (
	AssuranceLow         Assurance = "low"
	AssuranceSubstantial Assurance = "substantial"
	AssuranceHigh        Assurance = "high"
)

// ParseAssurance parses an assurance level. The error's kind is Invalid.
func ParseAssurance(s string) (Assurance, error) {
	if Assurance(s).rank() < 0 {
		return "", invalid("assurance %.20q: expected low, substantial or high", s)
	}
	return Assurance(s), nil
}

func (a Assurance) rank() int {
	return slices.Index([]Assurance{AssuranceLow, AssuranceSubstantial, AssuranceHigh}, a)
}

const textForm = "a text of 1 to 200 bytes, without control characters"

var linkClaims = map[string]struct {
	label, class, form string
	valid              func(any) bool
}{
	"given_name":   {"first name", "Name", textForm, isText},
	"family_name":  {"last name", "Name", textForm, isText},
	"name":         {"name", "Name", textForm, isText},
	"birthdate":    {"date of birth", "BirthDate", "a date such as 1990-12-31", isDate},
	"age_over_18":  {"being 18 or older", "AgeRange", "true or false", func(v any) bool { _, ok := v.(bool); return ok }},
	"phone_number": {"mobile number", "TelephoneNumber", "+ and 7 to 15 digits, such as +33612345678", isPhoneNumber},
	"iban":         {"IBAN", "BankAccount", "an IBAN in upper case, without spaces, with right check digits", isIBAN},
	"address": {"address", "PhysicalAddress",
		"some of street_address, postal_code, locality, region, country and formatted, each " + textForm, isAddress},
}

// withClasses returns a copy of p that also has the data classes of these claims. The company's accredited use must cover those
// classes too.
func (p Permission) withClasses(claims []string) Permission {
	for _, claim := range claims {
		if class := dpv.PersonalDataPrefix + linkClaims[claim].class; !slices.Contains(p.Class, class) {
			p.Class = append(slices.Clip(p.Class), class)
		}
	}
	return p
}

var (
	phonePattern = regexp.MustCompile(`^\+[1-9][0-9]{6,14}$`)
	ibanPattern  = regexp.MustCompile(`^[A-Z]{2}[0-9]{2}[A-Z0-9]{11,30}$`)
)

func isText(v any) bool {
	s, _ := v.(string)
	if s == "" || len(s) > 200 || !utf8.ValidString(s) {
		return false
	}
	return !strings.ContainsFunc(s, func(c rune) bool {
		override := 0x202a <= c && c <= 0x202e
		isolate := 0x2066 <= c && c <= 0x2069
		return unicode.IsControl(c) || override || isolate
	})
}

func isDate(v any) bool {
	s, _ := v.(string)
	_, err := time.Parse(time.DateOnly, s)
	return err == nil
}

func isPhoneNumber(v any) bool {
	s, _ := v.(string)
	return phonePattern.MatchString(s)
}

// isIBAN checks the format, and the check digits by ISO 7064, mod 97-10.
func isIBAN(v any) bool {
	s, _ := v.(string)
	if !ibanPattern.MatchString(s) {
		return false
	}
	rest := 0
	for _, c := range s[4:] + s[:4] {
		if c <= '9' {
			rest = (rest*10 + int(c-'0')) % 97
		} else {
			rest = (rest*100 + int(c-'A') + 10) % 97
		}
	}
	return rest == 1
}

func isAddress(v any) bool {
	parts, _ := v.(map[string]any)
	for name, part := range parts {
		known := []string{"street_address", "postal_code", "locality", "region", "country", "formatted"}
		if !slices.Contains(known, name) || !isText(part) {
			return false
		}
	}
	return len(parts) > 0
}
