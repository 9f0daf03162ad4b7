package offers

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"maps"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// publishChanges publishes a new ListResponse whenever a company's offers change or an offer expires.
func (c *Collector) publishChanges(ctx context.Context, publish func(ListResponse)) {
	for {
		began := time.Now()
		companies, until := c.inForce(began)
		list := limited(companies, MaxListedOffers, MaxListBytes)
		publish(list)

		count := 0
		for _, company := range list.Companies {
			count += len(company.Offers)
		}
		c.listed.Set(float64(count))

		// Publishing can take a second. Pause, so that the collector spends at most 20% of its time on publishing.
		if !wait(ctx, time.After(4*time.Since(began))) {
			return
		}
		select {
		case <-c.changed:
		case <-time.After(time.Until(until)):
		case <-ctx.Done():
			return
		}
	}
}

// inForce returns the companies with their currently valid offers, and the earliest time at which an offer may expire.
func (c *Collector) inForce(now time.Time) (companies []Company, until time.Time) {
	c.mu.Lock()
	maps.DeleteFunc(c.held, func(_ registry.ID, h *held) bool { return timeutil.ElapsedBetween(h.fetched, now) >= c.refresh+outage })
	all := slices.Collect(maps.Values(c.held))
	c.mu.Unlock()

	ends := []time.Time{now.Add(outage)}
	for _, h := range all {
		company := h.Company
		company.Offers = nil
		ends = append(ends, h.fetched.Add(c.refresh+outage))
		for i, text := range h.Offers {
			if now.Before(h.expires[i]) {
				company.Offers = append(company.Offers, text)
				ends = append(ends, h.expires[i])
			}
		}
		companies = append(companies, company)
	}

	slices.SortFunc(companies, func(a, b Company) int { return cmp.Compare(a.ID, b.ID) })
	return companies, slices.MinFunc(ends, time.Time.Compare)
}

// The function "limited" builds a ListResponse within the given limits on offers and bytes. It picks offers round-robin across
// companies, so the companies with the most offers are trimmed first.
func limited(companies []Company, most, bytes int) ListResponse {
	list := ListResponse{V: 1}
	taken := make([]int, len(companies))
	bytes -= 100 // reserved for the ListResponse's own JSON members
	for turn := range grant.MaxOffers {
		for i, company := range companies {
			if turn >= len(company.Offers) {
				continue
			}

			size := len(company.Offers[turn]) + len(`"",`)
			if turn == 0 {
				company.Offers = nil
				head, _ := json.Marshal(company) // cannot fail: the values were decoded from JSON
				size += len(head) + 1
			}

			if most == 0 || size > bytes || taken[i] < turn {
				list.Omitted++
				continue
			}
			taken[i]++
			most--
			bytes -= size
		}
	}

	for i, company := range companies {
		company.Offers = company.Offers[:taken[i]]
		if taken[i] > 0 {
			list.Companies = append(list.Companies, company)
		}
	}
	return list
}
