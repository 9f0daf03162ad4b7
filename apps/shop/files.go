package shop

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// This file handles a grant that names no shapes (record types). Such a grant covers all files of a strand, whatever
// they contain.

// A vault's content is untrusted, so the shop limits how much it reads.
const (
	maxFiles = 100 // the maximum number of files to read from each strand, newest first
	maxBytes = 64 << 10
)

// UnstructuredFile holds the first maxBytes bytes of a vault file that is not a record file. The shop can parse the content if it
// is a JSON object of amounts in euros, such as {"shoes":38}.
type UnstructuredFile struct {
	Name string
	Text []byte
}

func readFiles(ctx context.Context, access *company.Access) (files []UnstructuredFile, _ error) {
	for _, location := range access.Locations() {
		items, err := access.Files(ctx, location)
		if err != nil {
			return nil, err
		}

		items = slices.DeleteFunc(items, belongsToRecords)
		slices.SortStableFunc(items, func(a, b vault.Item) int { return b.Modified.Compare(a.Modified) })
		for _, item := range items[:min(len(items), maxFiles)] {
			text, err := readFile(ctx, access.Client(), location+(&url.URL{Path: item.Name}).EscapedPath())
			if err != nil {
				return nil, err
			}
			files = append(files, UnstructuredFile{item.Name, text})
		}
	}
	return files, nil
}

// belongsToRecords reports whether item is a record file, or the note that a wallet writes when it imports records.
func belongsToRecords(item vault.Item) bool {
	_, ok := shape.ParseName(item.Name)
	return ok || strings.HasPrefix(item.Name, "imports/")
}

// readFile downloads up to maxBytes with a plain GET. The HTTP client comes from company.Access, and adds the access token.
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

// addFile adds a file to the customer's vault, under a name that the vault chooses.
func addFile(ctx context.Context, access *company.Access, product string, price float64) error {
	text, err := json.Marshal(map[string]float64{product: price})
	if err != nil {
		return err
	}
	add := func() error {
		_, err := access.Append(ctx, access.Locations()[0],
			vault.Upload{Body: bytes.NewReader(text), Size: int64(len(text)), Type: "application/json"})
		return err
	}
	if err := add(); !errors.Is(err, grant.Replaced) {
		return err
	}
	// Try again. The customer has changed vaults, and the company.Access has followed the move.
	return add()
}
