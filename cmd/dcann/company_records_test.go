package main

import (
	"os"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

func TestCompanyAppendsAndFetchesRecords(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		alice, _ := m.alice(m.vault("First Vault"))
		const tea = `{"id":"1","orderDate":"2026-03-14","seller":"Shop","name":"Tea","orderQuantity":1,"price":"4.50",` +
			`"priceCurrency":"EUR"}`
		alice.put("purchases/purchase/2026-02.amazon.ndjson", strings.Replace(tea, "-03-", "-02-", 1)+"\nno record\n")
		shop, file, orders := m.office, m.office.file("alice.grant"), m.office.file("orders.ndjson")
		link := shop.must(m.asks("--action", "read,append", "--shape", "purchase")...)
		m.check(os.WriteFile(file, []byte(shop.must(m.fetch("grant", link, alice.must("grant", "approve", "--yes", link))...)), 0o600))

		m.check(os.WriteFile(orders, []byte(tea+"\n\n{}\n"), 0o600))
		shop.fails(cli.ExitUsage, "line 3", m.fetch("append", "--shape", "purchase", file, orders)...)
		m.check(os.WriteFile(orders, []byte("\ufeff"+tea+"\r\n"), 0o600))
		for range 2 {
			shop.says(`^purchase/2026-03\.added-`, m.fetch("append", "--shape", "purchase", file, orders)...)
		}
		shop.fails(cli.ExitOK, "records: 2; bad lines skipped: 1; repeated lines skipped: 1", m.fetch("records", file, "purchase")...)
		shop.says(`^\{"record":.*"signature":"valid","signer":"`+string(m.shop.ID)+`"\}$`,
			m.fetch("records", "--from", "2026-03", file, "purchase")...)
		shop.says("^\ufeffid,.*\n1,2026-02-14,.*,amazon,none,,$",
			m.fetch("records", "--to", "2026-02", "-o", "csv", file, "purchase")...)
		shop.says("^\ufeffid,.*dcann_reason$", m.fetch("records", "--to", "2020-01", "-o", "csv", file, "purchase")...)
		shop.fails(cli.ExitUsage, "purchase", m.fetch("records", file, "purchases")...)
		shop.fails(cli.ExitUsage, "such as 2026-03", m.fetch("records", "--from", "March", file, "purchase")...)
		shop.fails(cli.ExitRefused, "outside-grant", m.fetch("records", file, "viewing")...)

		link = shop.must(m.asks("--shape", "purchase", "--since", "2026-01")...)
		alice.fails(cli.ExitOK, "  1 purchase since March 2026", "grant", "approve", "--yes", "--since", "2026-03", link)
		link = shop.must(m.asks("--shape", "purchase", "--since", "2026-01")...)
		take := m.fetch("grant", link, alice.must("grant", "approve", "--yes", "--since", "2026-03", link))
		shop.fails(cli.ExitOK, "a later start month than you asked for: the grant covers records from 2026-03", take...)
		m.check(os.WriteFile(file, []byte(shop.must(take...)), 0o600))
		shop.fails(cli.ExitRefused, "outside-grant", m.fetch("records", "--from", "2026-02", "--to", "2026-02", file, "purchase")...)
		shop.fails(cli.ExitOK, "earlier months are left out", m.fetch("records", "--from", "2026-02", file, "purchase")...)
	})
}
