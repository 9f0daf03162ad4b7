package company

import "time"

// SetFinder replaces the resolver, for vectors whose records have no proofs.
func (c *Company) SetFinder(f finder) { c.resolver = f }

// RenewalTime returns when the token is due for renewal. A test may change it.
func (a *Access) RenewalTime() *time.Time { return &a.state.Load().renew }
