package demo

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/dcann/dcann/apps/shop"
	"github.com/dcann/dcann/internal/retry"
)

// useScenes are the long story's application scenes: an offer, an identity link (links.go) and a comparison (compare.go).
type useScenes struct {
	sh      *shell
	browser *browser
	servers *servers
	joined  func() error // waits until the simulated members have joined the coalition
}

// aliceAcceptsOffer finds and accepts the shop's offer. It polls for the offer, because the wallet's host collects offers in the
// background.
func (s *useScenes) aliceAcceptsOffer(ctx context.Context) error {
	if err := s.servers.startSites(ctx, "wallet"); err != nil {
		return err
	}

	s.sh.print("$ dcann wish add coffee --until March")
	if err := s.sh.runAll(ctx, "wish add coffee --until March --wallet $dir/alice"); err != nil {
		return err
	}

	const asVisitor = " --wallet-url $host" + asAlice
	s.sh.vars["host"] = s.servers.walletURL()
	s.sh.vars["offer"] = shop.OfferID + "@" + strings.TrimPrefix(s.sh.vars["site"], "http://")
	s.sh.print("$ dcann offer find")
	found, err := retry.Do(ctx, polling, func() (string, error) {
		found, err := s.sh.run(ctx, "offer find"+asVisitor)
		if err == nil && !strings.Contains(found, s.sh.vars["offer"]) {
			err = fmt.Errorf("the demo expected the offer %s, got %q", s.sh.vars["offer"], found)
		}
		return found, err
	})
	if err != nil {
		return err
	}

	s.sh.print(found + "\n$ back=$(dcann offer accept --yes $offer)")
	if s.sh.vars["back"], err = s.sh.run(ctx, "offer accept --yes $offer"+asVisitor); err != nil {
		return err
	}
	if err := s.browser.visit(ctx, s.browser.await, "$back", http.StatusOK, "for each access"); err != nil {
		return err
	}

	s.sh.print("$ dcann owed | tail -1")
	statement, err := s.sh.run(ctx, "owed"+asAlice)
	if err != nil {
		return err
	}
	s.sh.print(statement[strings.LastIndex(statement, "\n")+1:])
	if want := shop.Name + " owes you 0.50 EUR"; !strings.HasSuffix(statement, want) {
		return fmt.Errorf("expected %q", want)
	}
	return nil
}
