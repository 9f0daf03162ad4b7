package root

import (
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// passportOf returns the record of a passport with these rotation keys and no strands.
func passportOf(keys ...jws.PrivateKey) *registry.Record {
	r := &registry.Record{Kind: registry.Passport, Strands: registry.PadStrands(nil)}
	for _, k := range keys {
		r.Rotation = append(r.Rotation, k.Public().Multikey())
	}
	return r
}
