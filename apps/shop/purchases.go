package shop

import (
	"context"
	"crypto/rand"
	"encoding/json/v2"
	"errors"
	"strconv"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// products maps each product to its price in euros.
var products = map[string]float64{"Coffee beans": 14.5, "Sourdough loaf": 4.8, "Olive oil": 11, "Dark chocolate": 3.2}

// maxPurchases limits the records that the shop reads for one page, since a vault may hold any number of them.
const maxPurchases = 20_000

// Purchase is a record whose shape (record type) is "purchase". Decode it with a case-sensitive JSON library. Record validation
// checks only the field "price", but package encoding/json would also take the price from a field named "PRICE".
type Purchase struct {
	ID       string  `json:"id"`
	Date     string  `json:"orderDate"`
	Seller   string  `json:"seller"`
	Name     string  `json:"name"`
	Quantity float64 `json:"orderQuantity"`
	Price    string  `json:"price"` // the price of the whole line item
	Currency string  `json:"priceCurrency"`
}

// readVault returns a page with all the data that the grant covers.
func readVault(ctx context.Context, access *company.Access) (p Page, err error) {
	g := access.Grant()
	if g.Shapes == nil {
		if p.Files, err = readFiles(ctx, access); err != nil {
			return p, err
		}
	}

	p.Since = g.Since
	for file, err := range access.Records(ctx, Shape, company.Months{}) {
		if errors.Is(err, vault.Damaged) || errors.Is(err, vault.TooLarge) || len(p.Purchases) == maxPurchases {
			p.Incomplete = true
			break
		}
		if err != nil {
			return p, err
		}
		p.add(file, file.Signer == g.Grantee.ID)
	}
	return p, nil
}

// The add method puts a file's records on the page. The "own" argument is true if the shop signed the file. A record's "seller"
// field cannot prove who signed the file, because anyone can write the shop's name in that field.
func (p *Page) add(file *company.RecordFile, own bool) {
	p.Incomplete = p.Incomplete || file.Bad > 0
	for _, record := range file.Records {
		var purchase Purchase
		if len(p.Purchases) == maxPurchases || json.Unmarshal(record, &purchase) != nil {
			p.Incomplete = true
			continue
		}
		p.Purchases = append(p.Purchases, purchase)
		if own {
			p.Own++
		}
	}
}

// addPurchase adds a signed record to the customer's vault, or a plain file if the grant has no shapes.
func addPurchase(ctx context.Context, access *company.Access, product string) error {
	price, ok := products[product]
	if !ok {
		return grant.Errorf(unknownProduct, "the shop does not sell %.40q", product)
	}
	if access.Grant().Shapes == nil {
		return addFile(ctx, access, product, price)
	}
	record, err := json.Marshal(Purchase{ID: rand.Text(), Date: time.Now().UTC().Format(time.DateOnly), Seller: Name,
		Name: product, Quantity: 1, Price: strconv.FormatFloat(price, 'f', 2, 64), Currency: "EUR"})
	if err == nil {
		_, err = access.AppendRecords(ctx, Shape, record)
	}
	return err
}
