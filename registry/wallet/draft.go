package wallet

import (
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Draft is an operation before it is signed. An operation that changes a record carries the whole record. So
// a change is: take the Draft that follows the history, edit its Record, and sign.
type Draft struct {
	registry.Content
	Disclosures []registry.Disclosure // of strands that were added
	strand      registry.Digest       // the strand that was added or removed last
}

// Create returns the draft that makes a record in a country. It copies the record.
func Create(country registry.Country, record *registry.Record) *Draft {
	return &Draft{Content: registry.Content{Act: registry.Create, Country: country, Record: record.Clone()}}
}

// Update returns the draft that follows a history. Its Record is a copy of the record in force, to be edited.
// The record must not be erased.
func Update(history *registry.Replay) *Draft {
	d := follow(history, registry.Update)
	d.Record = history.InForce().Clone()
	return d
}

// Deactivate returns the draft that ends a record. A stronger key can undo it within the recovery window,
// usually 72 hours.
func Deactivate(history *registry.Replay) *Draft { return follow(history, registry.Deactivate) }

// Erase returns the draft that removes what a registry holds of a deactivated passport, for ever.
func Erase(history *registry.Replay) *Draft { return follow(history, registry.Erase) }

func follow(history *registry.Replay, act registry.Act) *Draft {
	head := history.Lineage()
	return &Draft{Content: registry.Content{Act: act, ID: head.ID, Prev: head.Head, Seq: head.Seq + 1}}
}

// Sign signs the draft with a rotation key. now is the signer's clock, which a registry compares with its
// own. The error's kind is Invalid or TooLarge, or the error is that of key.
func (d *Draft) Sign(key jws.Signer, now time.Time) (*registry.Operation, error) {
	content := d.Content
	content.Iat = now.Unix()
	return content.Sign(key, d.Disclosures...)
}

// Letter signs the draft, like Sign, for an Outbox.
func (d *Draft) Letter(key jws.Signer, now time.Time) (Letter, error) {
	op, err := d.Sign(key, now)
	if err != nil {
		return Letter{}, err
	}
	return Letter{ID: op.ID, Op: op.Name, Strand: d.strand, Object: string(op.Bytes())}, nil
}

// Pad gives a new passport its strands, and hides their number among decoys that key can recognise.
func (d *Draft) Pad(key jws.PrivateKey, strands ...registry.Disclosure) error {
	own, err := decoysOf(key)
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

// AddStrand puts a strand into the record, in place of a decoy of key if there is one. Keep the disclosure of
// a granted strand before you send it: a registry may withhold it (Dir.KeepStrand). The error's kind is
// Invalid if the passport is full.
func (d *Draft) AddStrand(key jws.PrivateKey, strand registry.Disclosure) error {
	own, err := decoysOf(key)
	if err != nil {
		return err
	}
	if d.Record.Strands, err = own.place(d.Record.Strands, strand.Digest); err != nil {
		return err
	}
	d.Disclosures = append(d.Disclosures, strand)
	d.strand = strand.Digest
	return nil
}

// RemoveStrand puts a decoy of key in the place of a strand. The error's kind is Invalid if the record has no
// strand with this digest.
func (d *Draft) RemoveStrand(key jws.PrivateKey, strand registry.Digest) error {
	own, err := decoysOf(key)
	if err != nil {
		return err
	}
	d.Record.Strands, err = own.remove(d.Record.Strands, strand)
	d.strand = strand
	return err
}
