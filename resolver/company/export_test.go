package company

// SetFinder replaces the resolver, for vectors whose records have no proofs.
func (c *Company) SetFinder(f finder) { c.resolver = f }
