package holdercmd

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"errors"
	"io"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/registry/vault"
)

// maxPeek is the number of bytes of a stream that checkKeepsRecords may buffer.
const maxPeek = 64 << 20

// checkKeepsRecords refuses to overwrite a month's file of data records with a file that lacks some of the stored records.
func (u *uploads) checkKeepsRecords(ctx context.Context, t *transfer, from *uploadSource) error {
	name, ok := shape.ParseName(t.Name)
	if u.replace || !ok || name.Month == "" {
		return nil
	}

	lacking, err := u.storedIDs(ctx, name)
	if err != nil || len(lacking) == 0 {
		return err
	}
	content, err := from.peek()
	if err != nil {
		return fileError{errtag.Usage(err)}
	}
	offered, err := recordIDs(name, content)
	if err != nil {
		return fileError{errtag.Usage(err)}
	}

	for id := range offered {
		delete(lacking, id)
	}
	if len(lacking) == 0 {
		return nil
	}
	return fileError{errtag.Usagef("the upload lacks %s of the stored file. To keep both, run "+
		"dcann vault get %s/%[3]s/ --out FOLDER/%[3]s --replace, repeat the import with --out FOLDER, and upload that. "+
		"To delete the stored records, add --replace", text.CountWithNoun(len(lacking), "record", "records"), u.strand, name.Shape)}
}

// storedIDs returns the record IDs in a file in the vault. It returns none for a damaged file, so that an upload can repair it.
func (u *uploads) storedIDs(ctx context.Context, name shape.Name) (ids map[string]bool, err error) {
	response, err := u.vault.Get(ctx, u.vaultFolder, name.String())
	if err == nil {
		defer response.Body.Close()
		ids, err = recordIDs(name, response.Body)
	}
	if errors.Is(err, vault.NotFound) || errors.Is(err, vault.Damaged) {
		return nil, nil
	}
	return ids, err
}

// recordIDs returns the IDs of the valid records in a file.
func recordIDs(name shape.Name, content io.Reader) (map[string]bool, error) {
	kind, _ := shape.Find(name.Shape) // ParseName has checked that the shape exists
	ids := map[string]bool{}
	for line, err := range kind.Lines(content, name.Month) {
		if err != nil {
			return nil, err
		}
		var record struct {
			ID string `json:"id"`
		}
		if line.Bad == nil && json.Unmarshal(line.Record, &record) == nil {
			ids[record.ID] = true
		}
	}
	return ids, nil
}

// peek returns the content of a file, or the first maxPeek bytes of a stream. It does not move the position of Read.
func (s *uploadSource) peek() (io.Reader, error) {
	if s.file != nil {
		return io.NewSectionReader(s.file, 0, s.size()), nil
	}
	start, err := io.ReadAll(io.LimitReader(s.reader, maxPeek))
	s.reader = io.MultiReader(bytes.NewReader(start), s.reader)
	return bytes.NewReader(start), err
}
