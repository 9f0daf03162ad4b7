package demo

import (
	"context"
	"maps"

	"github.com/dcann/dcann/apps/shop"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wallet"
)

const asCustomer = " --wallet $dir/customer" + inZone

// customer is a sample holder that a company can use in its own tests. The holder's purchases are in a private strand, and are
// granted to the shop.
type customer struct {
	sh     *shell // a shell with separate variables, so that customer.create can run concurrently with other steps
	orders *orders
}

func newCustomer(story *shell, madeUp *orders) *customer {
	sh := &shell{out: story.out, dcann: story.dcann, vars: maps.Clone(story.vars)}
	return &customer{sh: sh, orders: &orders{sh: sh, purchases: madeUp.purchases}}
}

// create sets up the customer, and returns the variables $customer, $grant and $expired_grant. It also returns the values that a
// company needs to fetch a grant. $grant_provider and $grant_name come from the wallet's response, and $grant_nonce comes from
// the company's own request.
func (c *customer) create(ctx context.Context) (map[string]string, error) {
	if err := c.orders.writeRecords("customer-records"); err != nil {
		return nil, err
	}
	err := c.sh.runAll(ctx,
		"wallet init --sheet $dir/customer-sheet.txt"+asCustomer,
		"vault add purchases --provider $vault --yes --class "+shop.Class+asCustomer,
		"vault put purchases $dir/customer-records/"+shop.Shape+asCustomer)
	if err != nil {
		return nil, err
	}

	live, err := c.grantToShop(ctx)
	if err != nil {
		return nil, err
	}
	expired, err := c.backdate(live)
	if err != nil {
		return nil, err
	}
	return map[string]string{
		"customer": string(live.Iss), "grant": live.Text(), "expired_grant": expired.Text(),
		"grant_provider": string(live.Aud), "grant_name": string(live.Name), "grant_nonce": live.Nonce,
	}, nil
}

func (c *customer) grantToShop(ctx context.Context) (_ *grant.Grant, err error) {
	const request = "request $shop --life P90D --redirect-uri $site/back --purpose " + shop.Purpose + " --class " + shop.Class
	if c.sh.vars["link"], err = c.sh.run(ctx, request+asShop); err != nil {
		return nil, err
	}
	if c.sh.vars["back"], err = c.sh.run(ctx, "grant approve --yes $link"+asCustomer); err != nil {
		return nil, err
	}

	text, err := c.sh.run(ctx, "fetch grant $link $back"+asShop)
	if err != nil {
		return nil, err
	}
	return grant.Parse(text)
}

// The method backdate returns a signed copy of g. The copy expired 30 days before g was issued. A company's tests can use the
// copy to see how their library reports an expired grant, without waiting for an expiry.
func (c *customer) backdate(g *grant.Grant) (*grant.Grant, error) {
	file, _ := wallet.Dir(c.sh.path("customer")).KeyFile("grant")
	key, err := wallet.ReadKey(file)
	if err != nil {
		return nil, err
	}

	const day = 24 * 60 * 60
	content := g.Content
	content.Jti = ""
	content.Exp = g.Iat - 30*day
	content.Iat = content.Exp - (g.Exp - g.Iat)
	return content.Sign(grant.Signer{ID: g.Iss, KeyID: g.KeyID, Key: key})
}
