package admin

import (
	"encoding/json/v2"
	"os"

	"github.com/dcann/dcann/internal/backups"
	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/fileowner"
)

// originFile is the path of a file in which a gate records its timeline. The file makes it possible to back up the revocation
// journal while the gate is stopped. The journal's ID does not identify the timeline, because a test restore may run on a copy of
// the journal.
type originFile string

func originBeside(journal string) originFile { return originFile(journal + ".origin") }

// ReadJournalOrigin returns the ID, owner and timeline that the gate last recorded for the revocation journal at the given path.
// It returns the zero value if there is no valid record.
func ReadJournalOrigin(journalPath string) backups.JournalOrigin {
	return originBeside(journalPath).read()
}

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
	fileowner.ChownToDirOwner(string(f))
	return nil
}

// remove deletes the file. A gate calls it after failing to update the file, because the old content may describe another gate.
// That is the case if the file was copied here along with the other gate's journal.
func (f originFile) remove() { _ = os.Remove(string(f)) }
