package explorer

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/internal/input"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

type recordPage struct {
	*resolver.Result
	Asked         registry.ID
	Home          registry.Country
	Basis         string
	Providers     map[registry.ID]string // provider ID -> name
	History       *history               // nil if the history could not be verified
	Accreditation *orgStatus             // nil unless the record is an organisation's

	// Proof covers this record alone. It shadows Result.Proof, which also reflects the proofs of providers in other countries.
	Proof resolver.Proof

	DocumentURL, JWKSetURL string
}

// unavailableMessage returns a message for visitors that explains why a country's registry returned no verifiable response.
func (e *Explorer) unavailableMessage(ctx context.Context, c country) string {
	if h := e.healthOf(ctx, c); h.Tone != "good" {
		return "The registry of " + countryName(c.Code) + " can't be used right now. " + h.Sentence
	}
	return "We can't reach the registry of " + countryName(c.Code) + ". Try again later."
}

// The method find handles the search form. The form accepts an identifier, or an organisation's name, domain or LEI.
func (e visit) find(ctx context.Context, typed, before string) page {
	id, err := input.ParseID(firstID(typed))
	if err == nil {
		return e.lookUp(ctx, id, before, false)
	}

	// Do not treat a mistyped identifier as a name, because a name search is sent to all countries.
	name := input.TrimSpaceAndQuotes(typed)
	if name == "" || partOfID.MatchString(name) {
		return message(http.StatusBadRequest, "Invalid identifier",
			"An identifier starts with did:dcann: and is 69 characters long. ("+err.Error()+")")
	}
	return e.search(ctx, name)
}

// firstID returns the first identifier in a pasted text, such as a link, a key ID or a line of JSON. If there is none, it returns
// the text unchanged.
func firstID(typed string) string {
	return cmp.Or(wholeID.FindString(encodedColon.ReplaceAllString(typed, ":")), typed)
}

var (
	wholeID      = regexp.MustCompile(`(?i)did:dcann:[a-z]{2}:bciq[a-z2-7]{52}\b`)
	encodedColon = regexp.MustCompile(`(?i)%(25)?3a`)
)

var partOfID = regexp.MustCompile(`(?i)\b(did(:|%3a)|dcann(:|%3a)|bciq[a-z2-7]{4})`)

// lookUp returns the page that shows a record or its absence, with details of the proof. The "before" argument selects a page of
// the record's history. If fresh is true, lookUp bypasses the resolver's cache.
func (e visit) lookUp(ctx context.Context, id registry.ID, before string, fresh bool) page {
	r, err := e.current(ctx, id, resolver.Query{Miss: e.chargeRequest, Fresh: fresh})
	status := http.StatusOK
	if refusal, ok := errors.AsType[*resolver.Error](err); ok && refusal.Result != nil {
		r = refusal.Result
		err = nil
		if refusal.Kind == resolver.Absent {
			status = http.StatusNotFound
		}
	}

	c, known := e.country(string(id.Country()))
	switch {
	case errors.Is(err, errBusy):
		return busy
	case errors.Is(err, errUnpublished):
		return unpublished
	case err != nil && !known && e.config.Zone() != nil:
		return message(http.StatusNotFound, "Country not in the network",
			"The root zone does not list "+countryName(id.Country())+", so this identifier can't be verified.")
	case err != nil && !known:
		return message(http.StatusNotFound, "Country not covered",
			"This server doesn't have the keys for "+countryName(id.Country())+", so it can't verify this identifier.")
	case errors.Is(err, resolver.Unverifiable):
		return message(http.StatusBadGateway, "Verification failed", "The registry sent an invalid proof, so this record isn't shown.")
	case err != nil:
		return message(http.StatusServiceUnavailable, "Record unavailable", e.unavailableMessage(ctx, c))
	}

	if p, withheld := e.withheldPage(ctx, c, r); withheld {
		return p
	}

	home, _ := proof.SplitOrigin(r.Proof.Origin)
	content := recordPage{Result: r, Asked: id, Home: home, Basis: e.trustSource(), Accreditation: statusOf(r), Proof: r.Proof}
	if own, ok := r.Proofs[r.ID]; ok {
		content.Proof = own
	}
	if r.Record != nil {
		base := e.baseURL(ctx, home)
		// Request a JSON media type. With the default type, a browser would download the document instead of showing it.
		content.DocumentURL = base + wire.PathIdentifiers + string(id) + "?accept=" + url.QueryEscape(wire.TypeDIDJSON)
		content.JWKSetURL = base + wire.PathRecords + string(id) + wire.SuffixJWKS
	}
	if r.Head != "" && !content.Proof.Stale {
		// Start a new deadline, since waiting for a provider's registry may have used up the first deadline.
		historyCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), deadline)
		defer cancel()

		// Fetching the history may reveal that a strand or its provider has changed. To detect that, compare the cached strands
		// before and after the fetch.
		strands := e.cachedStrands(historyCtx, id)
		content.History, err = e.historyOf(historyCtx, r, before) // if this fails, the page says that the history is missing
		strandsChanged := strands != nil && !reflect.DeepEqual(strands, e.cachedStrands(historyCtx, id))
		if (errors.Is(err, errOutdated) || strandsChanged) && !fresh {
			return e.lookUp(ctx, id, before, true)
		}
	}
	content.Providers = e.providerNames(ctx, r.Strands)
	return page{template: "record", status: status, Title: titleOf(r), Content: content}
}

// baseURL returns the base URL of the API that serves a country's records: this server, or else one of that country's nodes.
func (e *Explorer) baseURL(ctx context.Context, home registry.Country) string {
	if e.config.OnlyCountry != nil && e.config.OnlyCountry() != home {
		if r, err := e.config.Trust.Registry(ctx, home); err == nil && len(r.Nodes) > 0 {
			return strings.TrimSuffix(string(outbound.StripCredentials([]byte(r.Nodes[0]))), "/")
		}
	}
	return ".."
}

// providerNames returns the names of the strands' providers. It omits providers whose accreditation is not verified, because
// anybody can register any name.
func (e visit) providerNames(ctx context.Context, strands []wire.Strand) map[registry.ID]string {
	found := make([]*resolver.Result, len(strands))
	asked := map[registry.ID]bool{}
	var work errgroup.Group
	work.SetLimit(proofsAtOnce)
	for i, s := range strands {
		if asked[s.Provider] || s.Withheld == registry.CountryUnreachable {
			continue
		}
		asked[s.Provider] = true
		work.Go(func() (err error) {
			found[i], err = e.current(ctx, s.Provider, resolver.Query{RecordOnly: true, Miss: e.chargeRequest})
			return err
		})
	}
	_ = work.Wait() // if a lookup fails, the page shows the provider's ID instead of its name

	names := map[registry.ID]string{}
	for _, r := range found {
		if accredited(r) {
			names[r.ID] = r.Content().Name
		}
	}
	return names
}

// Undoable reports whether the record's deactivation or move can still be undone.
func (p recordPage) Undoable() bool {
	isMoving := p.Status == registry.Active && p.To != ""
	return (p.Status == registry.Deactivated || isMoving) && time.Now().Before(p.FinalAt.Millis().Time())
}

// ForeignProof returns the proof for a provider in another country, which can be older than the record's own proof. It returns
// the zero Proof for other providers.
func (p recordPage) ForeignProof(provider registry.ID) resolver.Proof { return p.Proofs[provider] }

// Stolen reports whether the organisation has declared a listed key stolen.
func (p recordPage) Stolen(k registry.Key) bool {
	return slices.ContainsFunc(p.Keyring, func(s registry.KeySpan) bool { return s.Stolen && s.ID == k.ID && s.Key == k.Key })
}

func titleOf(r *resolver.Result) string {
	switch record := r.Content(); {
	case r.Status == "":
		return "Record not found"
	case record != nil && record.Name != "":
		return record.Name
	case r.Kind == registry.Organisation:
		return "Organisation"
	}
	return "Data passport"
}
