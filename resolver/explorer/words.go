package explorer

import (
	"cmp"
	"html/template"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/dpv"
	"github.com/dcann/dcann/registry/wire"
)

// TemplateFuncs are the helper functions of the explorer's templates. Other pages in the same style use them too.
var TemplateFuncs = template.FuncMap{
	"country":  countryName,
	"number":   number,
	"count":    count,
	"classes":  func(iris []string) string { return labels(iris, dpv.PersonalData) },
	"purposes": func(iris []string) string { return labels(iris, dpv.Purpose) },
	"bounds":   bounds,
	"withheld": withheldReason,
	"role": func(r registry.Role) string {
		return cmp.Or(roleNames[r], string(r))
	},
	"use":  func(u registry.Use) string { return cmp.Or(keyUses[u], string(u)) },
	"unix": func(seconds int64) time.Time { return time.Unix(seconds, 0) },
	"when": when,
	"at":   func(t wire.Time) string { return when(t.Millis().Time()) },
	"next": func(n uint64) int64 { return int64(n) + 1 },
}

var roleNames = map[registry.Role]string{
	registry.RoleProvider:  "vault provider",
	registry.RoleRecipient: "company",
}

var keyUses = map[registry.Use]string{
	registry.UseGrant: "signs grants and sign-ins",
	registry.UseAuth:  "opens the holder's vaults",
	registry.UseSign:  "signs for the organisation",
}

var withheldReasons = map[registry.Withheld]string{
	registry.NotAccepted:         "The provider has not accepted this strand.",
	registry.Withdrawn:           "The provider no longer stores this strand.",
	registry.ProviderUnknown:     "The registry of COUNTRY does not know the provider.",
	registry.ProviderPending:     "The provider is awaiting review.",
	registry.ProviderSuspended:   "The provider is suspended.",
	registry.ProviderRevoked:     "The provider's accreditation is revoked.",
	registry.ProviderDeactivated: "The provider has closed its record.",
	registry.ProviderForeign:     "This server can't verify providers in COUNTRY.",
	registry.CountryUnreachable:  "We can't reach the registry of COUNTRY, the provider's country.",
	registry.CountrySuspended:    "The registry of COUNTRY, the provider's country, is suspended.",
	registry.CountryUnverifiable: "The registry of COUNTRY, the provider's country, is sending invalid proofs.",
}

// withheldReason explains to a visitor why a strand has no endpoint.
func withheldReason(s wire.Strand) string {
	reason := cmp.Or(withheldReasons[s.Withheld], string(s.Withheld))
	return strings.ReplaceAll(reason, "COUNTRY", countryName(s.Provider.Country()))
}

func countryName(c registry.Country) string { return strings.ToUpper(string(c)) }

func when(t time.Time) string { return t.UTC().Format("2 Jan 2006, 15:04:05 UTC") }

func number(n int64) string {
	text := strconv.FormatInt(n, 10)
	for at := len(text) - 3; at > 0; at -= 3 {
		text = text[:at] + "," + text[at:]
	}
	return text
}

func count(n int64, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return number(n) + " " + many
}

func labels(iris []string, find func(string) (dpv.Term, bool)) string {
	all := make([]string, len(iris))
	for i, iri := range iris {
		term, _ := find(iri)
		all[i] = cmp.Or(term.Label, iri)
	}
	return strings.Join(all, ", ")
}

func bounds(b *registry.Bounds) string {
	var all []string
	days := func(d registry.Days) string { return count(int64(d), "day", "days") }
	if b.Life > 0 {
		all = append(all, "grant lasts up to "+days(b.Life))
	}
	if !b.Frequency.IsZero() {
		all = append(all, "used up to "+count(int64(b.Frequency.N), "time", "times")+" every "+days(b.Frequency.Per))
	}
	if b.Retention > 0 {
		all = append(all, "data kept for up to "+days(b.Retention))
	}
	return strings.Join(all, "; ")
}
