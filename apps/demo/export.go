package demo

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json/v2"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/importer"
	"github.com/dcann/dcann/apps/shop"
	"github.com/dcann/dcann/registry/client/js"
	"github.com/dcann/dcann/registry/shape"
)

// The type orders generates a sample export of Alice's Amazon orders, and imports it.
type orders struct {
	sh        *shell
	purchases []shop.Purchase // set by writeExport
}

const (
	exportFile   = "orders.zip"
	exportMonths = 36
)

// madeUpPurchases returns two purchases for each month of the export. The newest are dated the first day of the current month.
func madeUpPurchases(now time.Time) (all []shop.Purchase) {
	coffee := [2]string{"Coffee beans", "14.50"}
	others := [][2]string{{"Running shoes", "64.00"}, {"Paperback novel", "11.99"}, {"Olive oil", "11.00"},
		{"Bicycle light", "19.95"}, {"Wool socks", "8.40"}, {"Dark chocolate", "3.20"}, {"Board game", "32.50"}}

	year, month, _ := now.UTC().Date()
	for i := range exportMonths {
		date := time.Date(year, month+time.Month(i+1-exportMonths), 1, 0, 0, 0, 0, time.UTC)
		for j, item := range [][2]string{coffee, others[int(date.Month())%len(others)]} {
			order := fmt.Sprintf("000-0%s-%07d", date.Format("200601"), j+1)
			all = append(all, shop.Purchase{ID: order, Date: date.Format(time.DateOnly),
				Seller: "Amazon.de", Name: item[0], Quantity: 1, Price: item[1], Currency: "EUR"})
		}
	}
	return all
}

// exportOf returns the purchases as a ZIP file in the format of Amazon's data export.
func exportOf(purchases []shop.Purchase) ([]byte, error) {
	rows := [][]string{{"Website", "Order ID", "Order Date", "Currency", "Unit Price", "Unit Price Tax", "Total Discounts",
		"Total Owed", "ASIN", "Quantity", "Order Status", "Shipping Address", "Product Name"}}
	for i, p := range purchases {
		rows = append(rows, []string{p.Seller, p.ID, p.Date + "T00:00:00Z", p.Currency, p.Price, "0", "0", p.Price,
			fmt.Sprintf("MADEUP%04d", i), strconv.Itoa(int(p.Quantity)), "Closed", "Alice, 1 Example Street", p.Name})
	}

	var export bytes.Buffer
	archive := zip.NewWriter(&export)
	file, err := archive.Create("Retail.OrderHistory.1/Retail.OrderHistory.1.csv")
	if err != nil {
		return nil, err
	}
	err = errors.Join(csv.NewWriter(file).WriteAll(rows), archive.Close())
	return export.Bytes(), err
}

// writeExport writes the export, and sets $orders to its path.
func (o *orders) writeExport() error {
	o.purchases = madeUpPurchases(time.Now())
	o.sh.vars["orders"] = o.sh.path(exportFile)
	export, err := exportOf(o.purchases)
	if err != nil {
		return err
	}
	return os.WriteFile(o.sh.vars["orders"], export, 0o600)
}

// importExport converts the export into record files in $records. The importer needs Node.js, which is optional for the demo. If
// Node.js is missing, importExport writes the files directly.
func (o *orders) importExport(ctx context.Context) error {
	o.sh.vars["records"] = o.sh.path("records")
	if exec.CommandContext(ctx, "node", "-e", `process.exit(+(parseInt(process.versions.node) < 22))`).Run() != nil {
		o.sh.print("Her orders are in $records, with one file of purchases for each month.")
		return o.writeRecords("records")
	}

	if err := os.CopyFS(o.sh.path("js", "registry/client/js"), js.ClientModules); err != nil {
		return err
	}
	if err := os.CopyFS(o.sh.path("js", "apps/importer"), importer.JavaScriptFiles); err != nil {
		return err
	}
	if err := os.WriteFile(o.sh.path("js", "package.json"), []byte(`{"type":"module"}`), 0o600); err != nil {
		return err
	}

	o.sh.print("$ node bin/dcann-import.js $orders --out $records")
	script := o.sh.path("js", "apps/importer", "bin", "dcann-import.js")
	said, err := exec.CommandContext(ctx, "node", script, o.sh.vars["orders"], "--out", o.sh.vars["records"]).CombinedOutput()
	if err != nil {
		return fmt.Errorf("the importer failed: %w: %s", err, said)
	}
	first, _, _ := strings.Cut(string(said), "\n")
	o.sh.print(path.Base(first)) // the line begins with the file's path in the ZIP
	return nil
}

// writeRecords writes the sample purchases to dir, which is relative to the story's directory. The files are the same as the
// importer would produce.
func (o *orders) writeRecords(dir string) error {
	files := map[string][]byte{}
	for _, p := range o.purchases {
		line, err := json.Marshal(p)
		if err != nil {
			return err
		}
		name := shape.Name{Shape: shop.Shape, Month: monthOf(p), Source: "amazon"}.String()
		files[name] = append(append(files[name], line...), '\n')
	}

	err := os.MkdirAll(o.sh.path(dir, shop.Shape), 0o700)
	for name, content := range files {
		err = errors.Join(err, os.WriteFile(o.sh.path(dir, name), content, 0o600))
	}
	return err
}

func monthOf(p shop.Purchase) string { return p.Date[:len("2026-03")] }

// lastYear returns the summary that the shop should show for the purchases in or after the given month.
func (o *orders) lastYear(since string) string {
	page := shop.Page{Since: since}
	for _, p := range o.purchases {
		if monthOf(p) >= since {
			page.Purchases = append(page.Purchases, p)
		}
	}
	return page.Summary()
}
