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

// publishChanges makes a List whenever a company's offers change, or one of them ends.
func (c *Collector) publishChanges(ctx context.Context, publish func(List)) {
	for {
		began := time.Now()
		companies, until := c.inForce(began)
		list := limited(companies, MaxListed, MaxListBytes)
		publish(list)

		count := 0
		for _, company := range list.Companies {
			count += len(company.Offers)
		}
		c.listed.Set(float64(count))

		if !wait(ctx, time.After(4*time.Since(began))) { // a long list takes a second, and the host has other work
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

// inForce returns the companies with the offers that count now, and when the first of those may stop to count.
func (c *Collector) inForce(now time.Time) (companies []Company, until time.Time) {
	c.mu.Lock()
	maps.DeleteFunc(c.held, func(_ registry.ID, h *held) bool { return timeutil.Between(h.fetched, now) >= c.refresh+outage })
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

// limited takes the first offer of each company, then the second, and so on. So those with many offers lose first.
func limited(companies []Company, most, bytes int) List {
	list := List{V: 1}
	taken := make([]int, len(companies))
	bytes -= 100 // for the members of the List itself
	for turn := range grant.MaxOffers {
		for i, company := range companies {
			if turn >= len(company.Offers) {
				continue
			}

			size := len(company.Offers[turn]) + len(`"",`)
			if turn == 0 {
				company.Offers = nil
				head, _ := json.Marshal(company) // it was read from JSON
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
