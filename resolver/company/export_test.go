package company

import "time"

// SetFinder replaces the resolver, for test vectors whose records have no proofs.
func (c *Company) SetFinder(f finder) { c.resolver = f }

// RenewalTime returns a pointer to the token's renewal time, so that a test can change it.
func (a *Access) RenewalTime() *time.Time { return &a.state.Load().renew }
