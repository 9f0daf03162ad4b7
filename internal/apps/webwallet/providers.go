package webwallet

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/node/resolving"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

const (
	listKept  = 5 * time.Second // so a country is asked once in this time, however many browsers ask
	listTakes = 4 * time.Second // at most
)

// provider is an entry of the list of providers, or of attestors.
type provider struct {
	ID       registry.ID      `json:"id"`
	Name     string           `json:"name"`
	Country  registry.Country `json:"country"`
	Domain   string           `json:"domain,omitzero"`
	Endpoint string           `json:"endpoint,omitzero"`

	Suggested bool `json:"suggested,omitzero"` // by the host's settings
}

// providerLists has the newest list of each country.
type providerLists struct {
	list func(context.Context, resolving.Country) ([]*resolver.Result, error)

	mu     sync.Mutex
	newest map[registry.Country]*providerList
}

// providerList is fetched once. Its other fields may be read when done is closed.
type providerList struct {
	began     time.Time
	done      chan struct{}
	providers []provider
	failed    bool
}

// of returns a recent list, which may still be on its way. The caller waits for it. Browsers share it, so
// it does not end with the request of one.
func (p *providerLists) of(c resolving.Country) *providerList {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l := p.newest[c.Code]; l != nil && time.Since(l.began) < listKept {
		return l
	}

	l := &providerList{began: time.Now(), done: make(chan struct{})}
	if p.newest == nil {
		p.newest = map[registry.Country]*providerList{}
	}
	p.newest[c.Code] = l

	go func() {
		defer close(l.done)
		ctx, cancel := context.WithTimeout(context.Background(), listTakes)
		defer cancel()

		found, err := p.list(ctx, c)
		for _, r := range found {
			record := r.Content()
			one := provider{ID: r.ID, Name: record.Name, Country: c.Code, Domain: record.Domain}
			if len(record.Endpoints) > 0 {
				one.Endpoint = record.Endpoints[0].URL
			}
			l.providers = append(l.providers, one)
		}
		l.failed = err != nil
	}()
	return l
}

func (h *Host) listProviders(w http.ResponseWriter, r *http.Request) error {
	return h.listAll(w, r, "providers", &h.providers, h.SuggestedVault)
}

func (h *Host) listAttestors(w http.ResponseWriter, r *http.Request) error {
	return h.listAll(w, r, "attestors", &h.attestors, "")
}

// listAll answers with the lists of all countries under member, and names the countries whose list is not whole.
func (h *Host) listAll(w http.ResponseWriter, r *http.Request, member string, from *providerLists, suggested registry.ID) error {
	countries := h.resolver.Countries(r.Context())
	lists := make([]*providerList, len(countries))
	for i, c := range countries {
		lists[i] = from.of(c)
	}

	var providers []provider
	var unreachable []registry.Country
	for i, l := range lists {
		<-l.done
		providers = append(providers, l.providers...)
		if l.failed {
			unreachable = append(unreachable, countries[i].Code)
		}
	}

	for i := range providers {
		providers[i].Suggested = providers[i].ID == suggested
	}
	slices.SortFunc(providers, func(a, b provider) int {
		return cmp.Or(strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)), cmp.Compare(a.ID, b.ID))
	})
	return writeJSON(w, map[string]any{member: slices.Compact(providers), "unreachable": unreachable})
}
