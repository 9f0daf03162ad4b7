package lookup

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// NetworkCreationLimit is how many records all addresses of a network together may create per hour.
type NetworkCreationLimit struct {
	Network netip.Prefix
	PerHour int // never 0; a negative value means no limit
}

// String returns the limit as NETWORK=NUMBER.
func (n NetworkCreationLimit) String() string { return fmt.Sprintf("%s=%d", n.Network, n.PerHour) }

// networkQuota rate-limits record creation for one network.
type networkQuota struct {
	NetworkCreationLimit
	rates *limit.RateLimiter // has a single bucket, keyed by wholeNetwork; nil means no limit
}

var wholeNetwork limit.ClientSource

// newNetworkQuotas returns the quotas with the longest prefixes first.
func newNetworkQuotas(limits []NetworkCreationLimit) (all []networkQuota) {
	for _, n := range limits {
		all = append(all, networkQuota{n, hourlyRates(n.PerHour)})
	}
	slices.SortStableFunc(all, func(a, b networkQuota) int { return cmp.Compare(b.Network.Bits(), a.Network.Bits()) })
	return all
}

// hourlyRates returns a limiter that allows n per hour, with a burst of n. If n is not positive, it returns nil: no limit.
func hourlyRates(n int) *limit.RateLimiter {
	if n <= 0 {
		return nil
	}
	return limit.NewRateLimiter(float64(n)/time.Hour.Seconds(), float64(n))
}

// The method creation counts one new record against the network's quota. It returns the same results as
// Limits.ChargeCreationQuota.
func (q networkQuota) creation() (refund func(), err error) {
	if wait := q.rates.Take(wholeNetwork, 1, time.Now()); wait > 0 {
		return nil, &registry.Error{Kind: registry.Quota, RetryAfter: wait, Cause: cause.CreationLimit,
			Detail: fmt.Sprintf("too many records created from this network: the registry's operator allows %d an hour", q.PerHour)}
	}
	return func() { q.rates.Refund(wholeNetwork, 1, time.Now()) }, nil
}

// LimitReport lists the clients that have less than a tenth of a rate limit left. Addresses are personal data: show them only to
// the operator, and do not log them.
func (s *Server) LimitReport() wire.LimitReport {
	now := time.Now()
	report := wire.LimitReport{
		Requests:  networkNames(s.Limits.Requests.ClientsAtLimit(now)),
		Creations: networkNames(s.Limits.Creations.ClientsAtLimit(now)),
	}
	for _, q := range s.Limits.networks {
		if len(q.rates.ClientsAtLimit(now)) > 0 {
			report.Networks = append(report.Networks, q.Network.String())
		}
	}
	return report
}

func networkNames(networks []netip.Prefix) (names []string) {
	for _, network := range networks {
		if network.IsValid() {
			names = append(names, network.String())
		} else {
			names = append(names, "unknown") // a trusted proxy sent an unparsable address
		}
	}
	return names
}
