package trees

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/registry/merkle"
)

// This file builds proofs from the Merkle map. The map has one value for each subject, such as a record or a strand (a
// part of a passport's data). That value is the subject's opening: the number of its leaves in the Merkle log, and a
// hash chain over them. The leaves of a strand are its provider's statements that it accepts or withdraws the strand.

// Prove returns the opening of a subject in m, and the proof of it. m must be the newest map in r, or the map from
// [Trees.KeptMap].
func Prove(r pebble.Reader, m merkle.Map, subject merkle.Key) (merkle.Opening, []byte, error) {
	rows, err := openRows(r)
	if err != nil {
		return merkle.Opening{}, nil, err
	}
	proof, err := m.Prove(subject, rows)
	if err := errors.Join(err, rows.close()); err != nil {
		return merkle.Opening{}, nil, fmt.Errorf("cannot build a proof from the Merkle map: %w", err)
	}

	opening, err := merkle.CheckSubject(proof, m.Root(), subject)
	return opening, proof, err
}

// KeptMap rolls the map back to the log size t.Kept, which is the size that was last signed and published. since must
// be all leaves of the log from that size on.
func (t Trees) KeptMap(r pebble.Reader, since []merkle.Leaf) (m merkle.Map, err error) {
	rows, err := openRows(r)
	if err != nil {
		return m, err
	}
	defer func() { err = errors.Join(err, rows.close()) }()

	sameSubject := func(a, b merkle.Leaf) bool { return a.Subject() == b.Subject() }
	var changes []merkle.Change
	for _, l := range slices.CompactFunc(sortedBySubject(since), sameSubject) {
		_, row, err := rows.Seek(l.Subject())
		if err != nil {
			return m, err
		}
		changes = append(changes, merkle.Change{Key: l.Subject(), Opening: row.At(t.Kept)})
	}
	return t.Map.Update(t.Kept, changes, rows, nil)
}

// linkSize is the size of a link. A link is a row with the hash chain of a strand before one of its leaves, followed by
// that leaf.
//
// A proof of the strand's last statement needs the chain before it. Without links, each proof would have to read all
// earlier statements, and no quota limits their number. The first leaf has no link, because the chain before it is zero.
const linkSize = 32 + merkle.LeafSize

func linkKey(subject merkle.Key, before uint64) []byte {
	return binary.BigEndian.AppendUint64(append([]byte{local, spaceLink}, subject[:]...), before)
}

// saveLink stores the link of a leaf, if it needs one. before is the opening of its subject without the leaf.
func saveLink(b *pebble.Batch, before merkle.Opening, l merkle.Leaf) error {
	if before.Count == 0 || l.Type() != merkle.TypeAccepted && l.Type() != merkle.TypeWithdrawn {
		return nil
	}
	return b.Set(linkKey(l.Subject(), before.Count), append(before.Chain[:], l.Bytes()...), nil)
}

// Chain returns the hash chain over the first count leaves of a strand. The strand must have more than count leaves.
func Chain(r pebble.Reader, strand merkle.Key, count uint64) (chain merkle.Hash, err error) {
	if count == 0 {
		return chain, nil
	}
	link, closer, err := r.Get(linkKey(strand, count))
	if err != nil {
		return chain, fmt.Errorf("cannot read link %d of a strand's hash chain: %w", count, err)
	}
	copy(chain[:], link)
	return chain, closer.Close()
}

// checkLinks checks that each link leads to the next one of its strand, and the last one to the map.
func (t Trees) checkLinks(ctx context.Context, r pebble.Reader) error {
	it, err := r.NewIter(bounds(spaceLink))
	if err != nil {
		return err
	}
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		err = ctx.Err()
		if err == nil {
			err = t.checkLink(r, it.Key(), it.Value())
		}
	}
	return errors.Join(err, it.Close())
}

// checkLink checks one link: its chain, extended by its leaf, must equal the strand's next chain.
func (t Trees) checkLink(r pebble.Reader, key, link []byte) error {
	damaged := fmt.Errorf("the database is inconsistent: the stored hash chain link %x does not match the Merkle map", key[2:])
	if len(link) != linkSize || len(key) < 8 {
		return damaged
	}

	before := merkle.Opening{Count: binary.BigEndian.Uint64(key[len(key)-8:]), Chain: merkle.Hash(link)}
	leaf, err := merkle.ParseLeaf(link[len(before.Chain):])
	if err != nil || !bytes.Equal(key, linkKey(leaf.Subject(), before.Count)) {
		return damaged
	}

	// The next chain is in the following link or, for the strand's last leaf, in the map.
	next, _, err := Prove(r, t.Map, leaf.Subject())
	if err == nil && next.Count > before.Count+1 {
		next.Chain, err = Chain(r, leaf.Subject(), before.Count+1)
	}
	if err == nil && next.Chain != before.Next(leaf).Chain {
		return damaged
	}
	return err
}
