package company

import (
	"bytes"
	"context"
	"encoding/json/jsontext"
	"maps"
	"slices"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/registry/vault"
)

// This file writes structured records to a holder's vault. A shape is a standard format of records, such as "purchase". A
// strand is a folder of the vault that the grant covers.

// AppendRecords signs the given records, and appends them to the holder's strand for the named shape. Each record must be a JSON
// object. AppendRecords writes one file per month, oldest first, and each file counts as one use of the grant. The grant must
// list the shape in Shapes.
//
// If any record is invalid or outside the grant's months, nothing is sent, and the error's reason is vault.Invalid,
// vault.TooLarge or grant.OutsideGrant. After other errors, AppendRecords also returns the receipts of the files that were
// stored. It is safe to retry with the same records, because Access.Records skips duplicates of signed lines.
func (a *Access) AppendRecords(ctx context.Context, shapeName string, records ...[]byte) (stored []*grant.Receipt, _ error) {
	sh, locations, err := a.locationsOf(ctx, shapeName)
	if err != nil {
		return nil, err
	}

	g := a.Grant()
	files, err := signedFiles(a.company.by, g, sh, records)
	if err != nil {
		return nil, err
	}

	for _, month := range slices.Sorted(maps.Keys(files)) {
		send := func() (*grant.Receipt, error) {
			return a.Append(ctx, locations[0], vault.Upload{Body: bytes.NewReader(files[month]), Size: int64(len(files[month])),
				Type: "application/x-ndjson", Shape: sh.Name, Month: month})
		}
		r, err := send()
		if needsNewToken(err) {
			r, err = send()
		}
		if err != nil {
			return stored, err
		}
		stored = append(stored, r)
	}
	return stored, nil
}

// signedFiles validates records, groups them by month, and returns each month's signed file content.
func signedFiles(by grant.Signer, g *grant.Grant, sh shape.Shape, records [][]byte) (map[string][]byte, error) {
	switch {
	case !sh.Dated:
		return nil, grant.Errorf(grant.OutsideGrant, "only the holder may write records of the shape %s", sh.Name)
	case !slices.Contains(g.Shapes, sh.Name):
		return nil, grant.Errorf(grant.OutsideGrant, "the grant names no shapes (record types): to append records, "+
			"ask for the shape %s", sh.Name)
	}

	files := map[string][]byte{}
	for i, record := range records {
		line := jsontext.Value(bytes.Clone(record))
		if err := line.Compact(); err != nil {
			return nil, grant.Errorf(vault.Invalid, "record %d: expected one JSON object: %v", i+1, err)
		}
		month, err := sh.Month(line)
		if err != nil {
			return nil, grant.Errorf(vault.Invalid, "record %d: %v", i+1, err)
		}
		if month < g.Since {
			return nil, grant.Errorf(grant.OutsideGrant, "record %d is dated %s, but the grant covers only records from %s onwards",
				i+1, month, g.Since)
		}
		files[month] = append(append(files[month], line...), '\n')
	}

	// The signature binds each file to the holder's passport (Sub), the shape, and the company's present legal identity
	// (Epoch).
	signed := shape.Signed{Epoch: g.Grantee.Epoch, Sub: g.Iss, Shape: sh.Name, Iat: time.Now().Unix()}
	for month, lines := range files {
		file, err := signed.Sign(by, lines)
		if err != nil {
			return nil, err
		}
		if len(file) > MaxRecordFile {
			return nil, grant.Errorf(vault.TooLarge, "the records for the month %s have more than %d MiB: append them in parts",
				month, MaxRecordFile>>20)
		}
		files[month] = file
	}
	return files, nil
}
