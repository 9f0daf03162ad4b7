// Example-shop runs the example shop in apps/shop, for a company that the registry has accredited (docs/apps/grants.md).
package main

import (
	"context"
	"errors"
	"flag"
	"log"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/shop"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/company"
)

func main() {
	log.SetFlags(0)
	log.Fatal("example-shop: ", run())
}

func run() error {
	id := flag.String("id", "", "the company's identifier")
	keyFile := flag.String("key", "", "file of the company's key sign-1")
	site := flag.String("url", "", "URL of the shop, on the company's accredited domain")
	listen := flag.String("listen", "127.0.0.1:7450", "address to answer at")
	walletURL := flag.String("wallet", "http://dcann-wallet.localhost:7440/", "URL of the wallet to send customers to")
	source := flag.String("zone", "", "URL or directory of the root zone")
	rootFile := flag.String("zone-root", "", "file with a root of that zone")
	data := flag.String("data", "", "directory for a copy of the zone")
	flag.Parse()
	for _, required := range []*string{id, keyFile, site, source, rootFile, data} {
		if *required == "" {
			return errors.New("-id, -key, -url, -zone, -zone-root and -data are required: see -h")
		}
	}

	self, badID := registry.ParseID(*id)
	key, badKey := wallet.ReadKey(*keyFile)
	root, badRoot := os.ReadFile(*rootFile)
	if err := errors.Join(badID, badKey, badRoot); err != nil {
		return err
	}

	zone, err := federation.NewFollower(federation.Config{Root: root, Sources: []string{*source}, Dir: federation.Dir(*data)})
	if err != nil {
		return err
	}
	if err := errors.Join(zone.Load(), zone.Refresh(context.Background())); err != nil {
		return err
	}
	go zone.Run(context.Background(), federation.DefaultRefresh, func(err error) {
		if err != nil {
			log.Print("the root zone: ", err)
		}
	})

	r := resolver.New(zone, resolver.Options{})
	s := &shop.Shop{URL: strings.TrimSuffix(*site, "/"), Wallet: *walletURL, Resolver: r, Show: shop.WriteHTML,
		Company: company.New(grant.Signer{ID: self, KeyID: "sign-1", Key: key}, r, company.Options{})}
	server := http.Server{Addr: *listen, Handler: http.TimeoutHandler(s.Handler(), time.Minute, ""), ReadTimeout: time.Minute}
	return server.ListenAndServe()
}
