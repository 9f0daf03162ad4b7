package admin

import (
	"encoding/json/v2"
	"os"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/fileowner"
)

// originFile is the path at which a gate records its timeline, for backups of its journal while it is stopped. The journal's ID
// does not show the timeline, because a drill may run on a copy of the journal.
type originFile string

func originBeside(journal string) originFile { return originFile(journal + ".origin") }

// ReadOrigin returns what the gate has last recorded of the journal at this path, or the zero origin.
func ReadOrigin(journal string) backups.JournalOrigin { return originBeside(journal).read() }

// read returns the zero origin if the file is missing or damaged.
func (f originFile) read() (origin backups.JournalOrigin) {
	text, err := os.ReadFile(string(f))
	if err != nil || json.Unmarshal(text, &origin) != nil {
		return backups.JournalOrigin{}
	}
	return origin
}

func (f originFile) write(origin backups.JournalOrigin) error {
	if f.read() == origin {
		return nil
	}

	text, err := json.Marshal(origin)
	if err != nil {
		return err
	}
	if err := durable.Replace(string(f), text, 0o600); err != nil {
		return err
	}
	fileowner.Give(string(f))
	return nil
}

// remove is for a gate that cannot update the file, which may have come with a copied journal.
func (f originFile) remove() { _ = os.Remove(string(f)) }
