package wallet

import (
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Draft is an unsigned operation. Operations carry the whole record, so to make a change, get a Draft from the record's history,
// edit its Record, and sign it.
type Draft struct {
	registry.Content
	Disclosures []registry.Disclosure // disclosures of the added strands
	strand      registry.Digest       // the most recently added or removed strand
}

// Create returns a draft that creates a record in a country. It copies the record.
func Create(country registry.Country, record *registry.Record) *Draft {
	return &Draft{Content: registry.Content{Act: registry.Create, Country: country, Record: record.Clone()}}
}

// Update returns a draft for the next update of the record with this history. The draft's Record is a copy of the current record,
// for the caller to edit. The record must not be erased.
func Update(history *registry.Replay) *Draft {
	d := follow(history, registry.Update)
	d.Record = history.InForce().Clone()
	return d
}

// Deactivate returns a draft that deactivates a record. A stronger key can undo it within the recovery window, usually 72 hours.
func Deactivate(history *registry.Replay) *Draft { return follow(history, registry.Deactivate) }

// Erase returns a draft that permanently removes a deactivated passport's data from the registry.
func Erase(history *registry.Replay) *Draft { return follow(history, registry.Erase) }

func follow(history *registry.Replay, act registry.Act) *Draft {
	head := history.Lineage()
	return &Draft{Content: registry.Content{Act: act, ID: head.ID, Prev: head.Head, Seq: head.Seq + 1}}
}

// Sign signs the draft with a rotation key, and dates it with the given time. A registry compares that time with its own clock.
// An error from the signer is returned unchanged. All other errors are of kind Invalid or TooLarge.
func (d *Draft) Sign(rotationKey jws.Signer, now time.Time) (*registry.Operation, error) {
	content := d.Content
	content.Iat = now.Unix()
	return content.Sign(rotationKey, d.Disclosures...)
}

// Letter signs the draft, like Sign, and wraps the operation in a Letter for an Outbox.
func (d *Draft) Letter(rotationKey jws.Signer, now time.Time) (Letter, error) {
	op, err := d.Sign(rotationKey, now)
	if err != nil {
		return Letter{}, err
	}
	return Letter{ID: op.ID, Op: op.Name, Strand: d.strand, Object: string(op.Bytes())}, nil
}

// Pad adds a new passport's initial strands, and pads the list with decoys to hide how many strands there are. A wallet that has
// decoyKey can later tell the decoys from the strands.
func (d *Draft) Pad(decoyKey jws.PrivateKey, strands ...registry.Disclosure) error {
	own, err := decoysOf(decoyKey)
	if err != nil {
		return err
	}
	for _, s := range strands {
		d.Record.Strands = append(d.Record.Strands, s.Digest)
	}
	d.Record.Strands = own.pad(d.Record.Strands)
	d.Disclosures = append(d.Disclosures, strands...)
	return nil
}

// AddStrand adds a strand to the record. If the record has a decoy that was made with the given key, the strand replaces that
// decoy. Save a private strand's disclosure with Dir.KeepStrand before submitting the operation, because a registry may withhold
// the disclosure. The error's kind is Invalid if the passport is full.
func (d *Draft) AddStrand(decoyKey jws.PrivateKey, strand registry.Disclosure) error {
	own, err := decoysOf(decoyKey)
	if err != nil {
		return err
	}
	if d.Record.Strands, err = own.insert(d.Record.Strands, strand.Digest); err != nil {
		return err
	}
	d.Disclosures = append(d.Disclosures, strand)
	d.strand = strand.Digest
	return nil
}

// RemoveStrand replaces a strand with a decoy made with the given key. The error's kind is Invalid if the record has no strand
// with this digest.
func (d *Draft) RemoveStrand(decoyKey jws.PrivateKey, strand registry.Digest) error {
	own, err := decoysOf(decoyKey)
	if err != nil {
		return err
	}
	d.Record.Strands, err = own.remove(d.Record.Strands, strand)
	d.strand = strand
	return err
}
