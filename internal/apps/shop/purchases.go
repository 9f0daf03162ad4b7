package shop

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"slices"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// products has the prices, in euros.
var products = map[string]float64{"Coffee beans": 14.5, "Sourdough loaf": 4.8, "Olive oil": 11, "Dark chocolate": 3.2}

// A vault's content is a stranger's, so the shop reads only so much of it.
const (
	maxFiles = 100 // of a strand, the newest
	maxBytes = 64 << 10
)

// File is the beginning of a file in her vault. Purchases are a JSON object with amounts in euros: {"shoes":38}.
type File struct {
	Name string
	Text []byte
}

func readFiles(ctx context.Context, access *company.Access) (files []File, _ error) {
	for _, location := range access.Locations() {
		items, err := access.Files(ctx, location)
		if err != nil {
			return nil, err
		}
		slices.SortStableFunc(items, func(a, b vault.Item) int { return b.Modified.Compare(a.Modified) })
		for _, item := range items[:min(len(items), maxFiles)] {
			text, err := readFile(ctx, access.Client(), location+(&url.URL{Path: item.Name}).EscapedPath())
			if err != nil {
				return nil, err
			}
			files = append(files, File{item.Name, text})
		}
	}
	return files, nil
}

// readFile is a plain GET. The client of an access adds the token.
func readFile(ctx context.Context, client *http.Client, url string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	answer, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	if answer.StatusCode != http.StatusOK {
		return nil, vault.Refusal(answer)
	}
	defer answer.Body.Close()
	return io.ReadAll(io.LimitReader(answer.Body, maxBytes))
}

// addPurchase adds a file to her vault, under a name that the vault chooses.
func addPurchase(ctx context.Context, access *company.Access, product string) error {
	price, ok := products[product]
	if !ok {
		return grant.Errorf(unknownProduct, "the shop does not sell %.40q", product)
	}
	text, err := json.Marshal(map[string]float64{product: price})
	if err == nil {
		_, err = access.Append(ctx, access.Locations()[0],
			vault.Upload{Body: bytes.NewReader(text), Size: int64(len(text)), Type: "application/json"})
	}
	return err
}
