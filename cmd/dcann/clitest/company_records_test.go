package clitest

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

// The "records" in this test are JSON lines in a vault's files, not registry records. Their shape (type) is "purchase".
func TestCompanyCanAppendAndReadPurchases(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		alice, _ := d.addHolder(d.addVault("First Vault"))
		const tea = `{"id":"1","orderDate":"2026-03-14","seller":"Shop","name":"Tea","orderQuantity":1,"price":"4.50",` +
			`"priceCurrency":"EUR"}`

		// The vault starts with one record from February, and one line that is not a record.
		alice.upload("purchases/purchase/2026-02.amazon.ndjson", strings.Replace(tea, "-03-", "-02-", 1)+"\nno record\n")

		// The shop gets a grant to read and append purchases.
		shop := d.orgAdmin
		file := shop.file("alice.grant")
		orders := shop.file("orders.ndjson")
		link := shop.mustRun(d.requestArgs("--action", "read,append", "--shape", "purchase")...)
		grantText := shop.mustRun(d.fetchArgs("grant", link, alice.mustRun("grant", "approve", "--yes", link))...)
		writeText(t, file, grantText)

		// An invalid line stops the append. A BOM and CRLF are accepted.
		writeText(t, orders, tea+"\n\n{}\n")
		shop.expectExit(program.ExitUsage, "line 3", d.fetchArgs("append", "--shape", "purchase", file, orders)...)
		writeText(t, orders, "\ufeff"+tea+"\r\n")

		// Append the March record twice, to create a duplicate.
		for range 2 {
			shop.expectStdoutMatches(`^purchase/2026-03\.added-`, d.fetchArgs("append", "--shape", "purchase", file, orders)...)
		}

		// Reading skips the bad line and the duplicate, and can filter by month.
		shop.expectExit(program.ExitOK, "records: 2; bad lines skipped: 1; repeated lines skipped: 1",
			d.fetchArgs("records", file, "purchase")...)
		shop.expectStdoutMatches(`^\{"record":.*"signature":"valid","signer":"`+string(d.shop.ID)+`"\}$`,
			d.fetchArgs("records", "--from", "2026-03", file, "purchase")...)
		shop.expectStdoutMatches("^\ufeffid,.*\n1,2026-02-14,.*,amazon,none,,$",
			d.fetchArgs("records", "--to", "2026-02", "-o", "csv", file, "purchase")...)
		shop.expectStdoutMatches("^\ufeffid,.*dcann_reason$",
			d.fetchArgs("records", "--to", "2020-01", "-o", "csv", file, "purchase")...)

		// A mistyped shape, a malformed month and a shape outside the grant are refused.
		shop.expectExit(program.ExitUsage, "purchase", d.fetchArgs("records", file, "purchases")...)
		shop.expectExit(program.ExitUsage, "such as 2026-03", d.fetchArgs("records", "--from", "March", file, "purchase")...)
		shop.expectExit(program.ExitRefused, "outside-grant", d.fetchArgs("records", file, "viewing")...)

		// Alice grants fewer months than the shop requested.
		link = shop.mustRun(d.requestArgs("--shape", "purchase", "--since", "2026-01")...)
		alice.expectExit(program.ExitOK, "  1 purchase since March 2026", "grant", "approve", "--yes", "--since", "2026-03", link)
		link = shop.mustRun(d.requestArgs("--shape", "purchase", "--since", "2026-01")...)
		take := d.fetchArgs("grant", link, alice.mustRun("grant", "approve", "--yes", "--since", "2026-03", link))
		shop.expectExit(program.ExitOK, "a later start month than you asked for: the grant covers records from 2026-03", take...)
		writeText(t, file, shop.mustRun(take...))
		shop.expectExit(program.ExitRefused, "outside-grant",
			d.fetchArgs("records", "--from", "2026-02", "--to", "2026-02", file, "purchase")...)
		shop.expectExit(program.ExitOK, "earlier months are left out", d.fetchArgs("records", "--from", "2026-02", file, "purchase")...)
	})
}
