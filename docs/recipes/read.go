//go:build ignore

// Read looks up a passport, and reads a file under the grant in alice.grant. Its arguments are the root zone's URL and root file.
package main

import (
	"context"
	"errors"
	"io"
	"log"
	"os"
	"strings"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

func main() {
	root := must(os.ReadFile(os.Args[2]))
	zone := must(federation.NewFollower(federation.Config{Root: root, Sources: os.Args[1:2], Dir: federation.Dir("zone")}))
	defer zone.Close()
	if err := errors.Join(zone.Load(), zone.Refresh(context.Background())); err != nil {
		log.Fatal(err)
	}
	r := resolver.New(zone, resolver.Options{})
	defer r.Close()
	stored := must(grant.Parse(strings.TrimSpace(string(must(os.ReadFile("alice.grant"))))))
	passport := must(r.Resolve(context.Background(), string(stored.Iss)))
	log.Print("public strands: ", len(passport.Strands))

	key := grant.Signer{ID: stored.Grantee.ID, KeyID: "sign-1", Key: must(wallet.ReadKey("sign.pem"))}
	shop := company.New(key, r, company.Options{
		OnReplaced: func(_, successor *grant.Grant) { log.Print("store this instead: ", successor.Text()) },
	})
	defer shop.Close()

	access := must(shop.Resume(context.Background(), stored))
	file := must(access.Client().Get(access.Locations()[0] + "2026.json"))
	defer file.Body.Close()
	log.Print(file.Status)
	must(io.Copy(os.Stdout, file.Body))
}

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}
