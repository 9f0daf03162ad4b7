package wallet

import (
	"github.com/dcann/dcann/internal/plumbing/fact"
	"github.com/dcann/dcann/registry"
)

// marked is f.Of for the result of registry.Errorf. It stays a *registry.Error, since callers may assert that type.
func marked(f fact.Fact, refusal error, subjects ...any) error {
	e := *refusal.(*registry.Error)
	e.Cause = f.Of(refusal, subjects...)
	return &e
}
