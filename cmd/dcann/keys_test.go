package main

import (
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

func newKey(t *testing.T) jws.PrivateKey {
	t.Helper()
	key, err := jws.GenerateKey(jws.Ed25519)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func passportOf(keys ...jws.PrivateKey) *registry.Record {
	r := &registry.Record{Kind: registry.Passport, Strands: registry.PadStrands(nil)}
	for _, k := range keys {
		r.Rotation = append(r.Rotation, k.Public().Multikey())
	}
	return r
}
