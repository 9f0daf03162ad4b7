package main

import (
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

func TestSheLeavesAProviderThatHasClosedItsRecord(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.laptop.put("purchases/kept", "mine")
		d.laptop.put("purchases/unwanted", "old")
		second := d.approve(d.laptop)
		d.office.must("org", "deactivate", "--key", d.office.file("Old Vault"), d.old.id)
		d.office.must("prove", d.old.id)

		d.phone.prints("mine", "vault", "get", "purchases/kept")
		d.phone.fails(cli.ExitRefused, "has closed its record", "vault", "put", "purchases", d.phone.saves("new", "secret"))
		d.phone.must("vault", "rm", "purchases/unwanted")
		d.phone.must("grant", "revoke", string(second.name))
		d.phone.must(d.move()...)
		d.laptop.prints("mine", "vault", "get", "purchases/kept")
		d.laptop.hasGrants("live", "replaced", "revoked")
		if n := d.places(d.old); n != 0 {
			t.Errorf("the closed vault still has %d places", n)
		}
	})
}
