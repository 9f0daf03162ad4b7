package explorer

import (
	"regexp"
	"strings"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

var (
	leiForm = regexp.MustCompile(`^[0-9A-Z]{18}[0-9]{2}$`)

	// addressForm matches a domain, alone or in a URL. Its group is the domain.
	addressForm = regexp.MustCompile(`^(?:https?://)?((?:[a-z0-9-]+\.)+[a-z0-9-]+|localhost:[0-9]+)\.?(?:[/?#].*)?$`)
)

// exactQueries returns the searches by LEI or domain that a visitor's text may stand for. The text may still be a name, as
// "Booking.com" is.
func exactQueries(typed string) (queries []wire.OrganisationQuery) {
	query := wire.OrganisationQuery{Status: registry.OrgActive, Limit: perPage}

	lei := strings.ToUpper(strings.ReplaceAll(typed, " ", ""))
	if leiForm.MatchString(lei) {
		query.LEI = lei
		return append(queries, query)
	}

	match := addressForm.FindStringSubmatch(strings.ToLower(typed))
	if match == nil {
		return nil
	}
	query.Domain = match[1]
	queries = append(queries, query)

	if bare, found := strings.CutPrefix(query.Domain, "www."); found {
		query.Domain = bare
		queries = append(queries, query)
	}
	return queries
}
