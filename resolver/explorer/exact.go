package explorer

import (
	"cmp"
	"regexp"
	"strings"

	"golang.org/x/net/idna"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/names"
	"github.com/dcann/dcann/registry/wire"
)

// This file converts a visitor's search text into queries that a node's indexes support.

var (
	// leiForm matches an LEI without spaces, with or without an "LEI:" prefix. It captures the LEI.
	leiForm = regexp.MustCompile(`^(?:LEI:?)?([0-9A-Z]{18}[0-9]{2})[.·]?$`)

	// addressForm matches a domain, alone or in a URL. It captures the domain.
	addressForm = regexp.MustCompile(`^(?:https?://)?((?:[\pL\pM\pN-]+\.)+[\pL\pM\pN-]+|localhost:[0-9]+)\.?(?:[/?#].*)?$`)
)

// exactQueries returns the queries for a search text that looks like an LEI or a domain, and nil for any other text. A text that
// looks like a domain may also be a name, such as "Booking.com".
func exactQueries(typed string) []wire.OrganisationQuery {
	if lei := leiForm.FindStringSubmatch(strings.ToUpper(strings.Join(strings.Fields(typed), ""))); lei != nil {
		return []wire.OrganisationQuery{{Status: registry.OrgActive, Limit: perPage, LEI: lei[1]}}
	}

	match := addressForm.FindStringSubmatch(strings.ToLower(typed))
	if match == nil {
		return nil
	}
	domain, err := idna.Lookup.ToASCII(match[1])
	if err != nil { // for example, localhost:PORT
		domain = match[1]
	}

	query := wire.OrganisationQuery{Status: registry.OrgActive, Limit: perPage, Domain: domain}
	other := query
	if bare, found := strings.CutPrefix(domain, "www."); found {
		other.Domain = bare
	} else {
		other.Domain = "www." + domain
	}
	return []wire.OrganisationQuery{query, other}
}

// namePrefix returns the prefix to use in a search by name. It drops trailing full stops, which the registered name may lack.
func namePrefix(typed string) string { return cmp.Or(strings.TrimRight(typed, "."), typed) }

// withOtherArticle adds a leading "the" to a name, or removes it if present. It returns "" if the text is empty, or looks like a
// domain or an LEI.
func withOtherArticle(typed string) string {
	if typed == "" || exactQueries(typed) != nil {
		return ""
	}
	if first, rest, _ := strings.Cut(namePrefix(typed), " "); strings.EqualFold(first, "the") {
		return strings.TrimSpace(rest)
	}
	return "the " + namePrefix(typed)
}

// sameName reports whether two names are equal, ignoring a leading "the", the legal form, full stops and commas.
func sameName(a, b string) bool {
	plain := func(name string) string {
		words := strings.Fields(strings.NewReplacer(".", "", ",", " ").Replace(names.FoldForSearch(name)))
		return strings.TrimPrefix(strings.Join(names.WithoutLegalForm(words), " "), "the ")
	}
	return plain(a) == plain(b)
}
