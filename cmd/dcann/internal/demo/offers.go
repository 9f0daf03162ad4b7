package demo

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/apps/shop"
)

// aliceAcceptsOffer waits for the offer, because the wallet's host collects it in its own time.
func (s *grantStory) aliceAcceptsOffer(ctx context.Context) (err error) {
	if err := s.startSites(ctx, "wallet"); err != nil {
		return err
	}
	s.print("$ dcann wish add coffee --until March")
	if err := s.runAll(ctx, "wish add coffee --until March --wallet $dir/alice"); err != nil {
		return err
	}
	const asVisitor = " --wallet-url $host" + asAlice
	s.vars["host"], s.vars["offer"] = s.walletURL(), shop.OfferID+"@"+strings.TrimPrefix(s.vars["site"], "http://")
	s.print("$ dcann offer find")
	var found string
	for end := time.Now().Add(patience); !strings.Contains(found, s.vars["offer"]); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(end) {
			return fmt.Errorf("the demo expected the offer %s, got %q", s.vars["offer"], found)
		}
		if found, err = s.run(ctx, "offer find"+asVisitor); err != nil {
			return err
		}
	}
	s.print(found + "\n$ back=$(dcann offer accept --yes $offer)")
	if s.vars["back"], err = s.run(ctx, "offer accept --yes $offer"+asVisitor); err != nil {
		return err
	}
	if err := s.visit(ctx, s.await, "$back", http.StatusOK, "for each access"); err != nil {
		return err
	}
	s.print("$ dcann owed | tail -1")
	statement, err := s.run(ctx, "owed"+asAlice)
	if err != nil {
		return err
	}
	s.print(statement[strings.LastIndex(statement, "\n")+1:])
	if want := shop.Name + " owes you 0.50 EUR"; !strings.HasSuffix(statement, want) {
		return fmt.Errorf("expected %q", want)
	}
	return nil
}
