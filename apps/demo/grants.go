package demo

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"

	"github.com/dcann/dcann/apps/shop"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/registry/vault"
)

// grantScenes are the second half of the short story: the shop receives a grant, reads data with it, and loses it.
type grantScenes struct {
	sh      *shell
	browser *browser
	orders  *orders
}

// approve fetches a grant request from the shop, and approves it as Alice. It sets $link and $back.
func (s *grantScenes) approve(ctx context.Context) (err error) {
	if s.sh.vars["link"], err = s.browser.await(ctx, s.sh.expand("$site/ask-records"), http.StatusSeeOther); err != nil {
		return err
	}
	s.sh.vars["back"], err = s.sh.run(ctx, "grant approve --yes $link"+asAlice)
	return err
}

func (s *grantScenes) shopReads(ctx context.Context) error {
	s.sh.print("$ link=$(curl -sc $jar $site/ask-records)\n$ back=$(dcann grant approve --yes $link)")
	if err := s.approve(ctx); err != nil {
		return err
	}

	request, err := grant.ParseLink(s.sh.vars["link"])
	if err != nil {
		return err
	}
	s.sh.vars["year"] = s.orders.lastYear(request.Since)
	return s.browser.visit(ctx, s.browser.await, "$back", http.StatusOK, s.sh.expand("read $year at Vault One in xy"))
}

// restIsRefused shows that the gate rejects reads outside the grant. It calls the gate directly, because the "company" package
// never sends a token to a URL outside the grant.
func (s *grantScenes) restIsRefused(ctx context.Context) error {
	if _, err := s.sh.run(ctx, "fetch grant $link $back"+asShop+" > $dir/alice.grant"); err != nil {
		return err
	}
	token, err := s.sh.run(ctx, "token $dir/alice.grant"+asShop)
	if err != nil {
		return err
	}
	listed, err := s.sh.run(ctx, "fetch ls $dir/alice.grant"+asShop)
	if err != nil {
		return err
	}

	s.sh.vars["purchases"], _, _ = strings.Cut(listed, "/"+shop.Shape+"/")
	older := shape.Name{Shape: shop.Shape, Month: monthOf(s.orders.purchases[0]), Source: "amazon"}
	if err := s.refused(ctx, "$purchases/"+older.String(), token, vault.NotFound); err != nil {
		return err
	}
	return s.refused(ctx, "$health", token, grant.OutsideGrant)
}

func (s *grantScenes) refused(ctx context.Context, url, token string, want grant.Reason) error {
	s.sh.print(`$ curl -H "Authorization: Bearer $token" ` + url)
	answer, err := s.browser.get(ctx, s.sh.expand(url), token)
	if err != nil {
		return err
	}

	refusal := vault.Refusal(answer)
	s.sh.print(fmt.Sprintf("%s: %s", answer.Status, grant.ReasonOf(refusal)))
	if answer.StatusCode != vault.StatusOf(want) || !errors.Is(refusal, want) {
		return fmt.Errorf("the demo expected the refusal %s, got %s: %v", want, answer.Status, refusal)
	}
	return nil
}

func (s *grantScenes) aliceMoves(ctx context.Context) error {
	if err := s.sh.alice(ctx, "strand move purchases --to $vault2 --yes"); err != nil {
		return err
	}
	return s.browser.visit(ctx, s.browser.await, "$site/read", http.StatusOK, s.sh.expand("read $year at Vault Two in xy"))
}

// aliceRevokes revokes the shop's grant. It checks the shop's next read without retrying, because a revocation takes effect as
// soon as the gate acknowledges it.
func (s *grantScenes) aliceRevokes(ctx context.Context) error {
	if err := s.sh.alice(ctx, "grant revoke $shop"); err != nil {
		return err
	}
	return s.browser.visit(ctx, s.browser.fetch, "$site/read", http.StatusForbidden, string(grant.Revoked))
}

func (s *grantScenes) aliceReadsReceipts(ctx context.Context) error {
	s.sh.print("$ dcann receipts")
	table, err := s.sh.run(ctx, "receipts"+asAlice)
	if err != nil {
		return err
	}
	s.sh.print(table)

	for event, want := range map[string]int{"granted": 2, "read": 2, "replaced": 1, "revoked": 1} {
		rows := regexp.MustCompile(` `+event+` +`+shop.Name+` `).FindAllString(table, -1)
		if got := len(rows); got != want {
			return fmt.Errorf("the demo expected %d receipts that say %s, got %d", want, event, got)
		}
	}
	return nil
}

// shopIsSold shows that a sale ends the shop's grant. It polls for the rejection, because the gate must first learn of the sale
// from the registry.
func (s *grantScenes) shopIsSold(ctx context.Context) error {
	if err := s.approve(ctx); err != nil {
		return err
	}
	if _, err := s.browser.await(ctx, s.sh.vars["back"], http.StatusOK); err != nil {
		return err
	}

	const sale = "org accredit --accreditation-key $operator --epoch 2 --yes $shop"
	s.sh.print("$ dcann " + sale)
	if _, err := s.sh.run(ctx, sale+" --registry $xz"+patiently); err != nil {
		return err
	}
	return s.browser.visit(ctx, s.browser.await, "$site/read", http.StatusForbidden, string(grant.EpochChanged))
}
