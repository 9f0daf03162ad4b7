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

// This file turns a visitor's text into the searches that a node's indexes can answer.

var (
	// leiForm matches an LEI without spaces, alone or with its label. Its group is the LEI.
	leiForm = regexp.MustCompile(`^(?:LEI:?)?([0-9A-Z]{18}[0-9]{2})[.·]?$`)

	// addressForm matches a domain, alone or in a URL. Its group is the domain.
	addressForm = regexp.MustCompile(`^(?:https?://)?((?:[\pL\pM\pN-]+\.)+[\pL\pM\pN-]+|localhost:[0-9]+)\.?(?:[/?#].*)?$`)
)

// exactQueries returns the searches by LEI or domain that a visitor's text may stand for. The text may still be a name, as
// "Booking.com" is.
func exactQueries(typed string) []wire.OrganisationQuery {
	if lei := leiForm.FindStringSubmatch(strings.ToUpper(strings.Join(strings.Fields(typed), ""))); lei != nil {
		return []wire.OrganisationQuery{{Status: registry.OrgActive, Limit: perPage, LEI: lei[1]}}
	}

	match := addressForm.FindStringSubmatch(strings.ToLower(typed))
	if match == nil {
		return nil
	}
	domain, err := idna.Lookup.ToASCII(match[1])
	if err != nil { // as for localhost with its port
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

// nameStart returns the text with which the names that a visitor means begin. A name may lack a final full stop.
func nameStart(typed string) string { return cmp.Or(strings.TrimRight(typed, "."), typed) }

// withOtherArticle adds "the" to the start of a name, or removes it. It returns "" for a text that is probably no name.
func withOtherArticle(typed string) string {
	if typed == "" || exactQueries(typed) != nil {
		return ""
	}
	if first, rest, _ := strings.Cut(nameStart(typed), " "); strings.EqualFold(first, "the") {
		return strings.TrimSpace(rest)
	}
	return "the " + nameStart(typed)
}

// sameName compares whole names, without their article, legal form, full stops and commas.
func sameName(a, b string) bool {
	plain := func(name string) string {
		words := strings.Fields(strings.NewReplacer(".", "", ",", " ").Replace(names.Fold(name)))
		return strings.TrimPrefix(strings.Join(names.WithoutLegalForm(words), " "), "the ")
	}
	return plain(a) == plain(b)
}
